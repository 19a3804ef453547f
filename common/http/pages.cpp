#include "common/http/pages.h"

#include <fmt/format.h>

#include <string>

#include "common/base/text.h"

namespace ringhold {

namespace {

constexpr std::string_view kManualPrefix = "/docs/";

// These headers limit the damage that injected text can do. A page runs only scripts from this server, and
// cannot turn text into markup. No other page can frame it or keep a handle to its window. The page's URL may
// contain a gateway's secret, so the URL is never sent as a Referer.
constexpr std::string_view kPageHeaders =
    "Content-Security-Policy: default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; "
    "img-src 'self' data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
    "require-trusted-types-for 'script'; trusted-types 'none'\r\n"
    "X-Frame-Options: DENY\r\n"
    "Cross-Origin-Opener-Policy: same-origin\r\n"
    "Referrer-Policy: no-referrer\r\n";
// An SVG file that is opened directly is a document too, so it also needs a security policy.
constexpr std::string_view kPictureHeaders =
    "Content-Security-Policy: default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'\r\n";

struct FileKind {
  std::string_view ending;
  std::string_view content_type;
  std::string_view headers;
};
constexpr FileKind kFileKinds[] = {{".html", "text/html; charset=utf-8", kPageHeaders},
                                   {".js", "text/javascript; charset=utf-8", ""},
                                   {".css", "text/css; charset=utf-8", ""},
                                   {".svg", "image/svg+xml", kPictureHeaders},
                                   {".png", "image/png", ""}};

std::string_view file_of(HttpPages::Files files, std::string_view name) {
  return files == nullptr ? std::string_view() : files(name);
}

HttpAnswer file_answer(std::string_view name, std::string_view bytes) {
  HttpAnswer answer{.body = std::string(bytes)};
  for (const FileKind& kind : kFileKinds) {
    if (!name.ends_with(kind.ending)) continue;
    answer.content_type = kind.content_type;
    answer.more = kind.headers;
  }
  return answer;
}

std::optional<HttpAnswer> dashboard_answer(std::string_view name, const HttpPages& pages) {
  const std::string_view bytes = file_of(pages.dashboard_file, name);
  if (bytes.empty()) return std::nullopt;
  return file_answer(name, bytes);
}

// /docs/metrics.md returns the Markdown file, /docs/metrics returns the page that renders it, and /docs/ is
// the index.
std::optional<HttpAnswer> manual_answer(std::string_view name, const HttpPages& pages) {
  const bool is_file = name.find('.') != std::string_view::npos;
  const std::string file = is_file ? std::string(name) : std::string(name.empty() ? "index" : name) + ".md";
  const std::string_view bytes = file_of(pages.manual_file, file);
  if (bytes.empty()) return refusal(404, fmt::format("the manual has no page '{}'", printable(name)));
  return is_file ? file_answer(file, bytes) : dashboard_answer("manual.html", pages);
}

}  // namespace

std::optional<HttpAnswer> page_answer(std::string_view path, const HttpPages& pages) {
  if (path == "/") return dashboard_answer("index.html", pages);
  if (path.starts_with(kDashboardPrefix))
    return dashboard_answer(path.substr(kDashboardPrefix.size()), pages);
  if (path.starts_with(kManualPrefix)) return manual_answer(path.substr(kManualPrefix.size()), pages);
  return std::nullopt;
}

}  // namespace ringhold
