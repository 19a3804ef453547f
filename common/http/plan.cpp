#include "common/http/plan.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>

#include "common/base/database.h"
#include "common/base/text.h"
#include "common/http/byte_range.h"
#include "common/http/etag.h"
#include "common/http/url.h"

namespace ringhold {

namespace {

constexpr std::string_view kKeyPrefix = "/key/";
constexpr std::string_view kMemoryPrefix = "/memory/";
constexpr std::string_view kManualPrefix = "/docs/";
// Pages of earlier releases, whose addresses may be in bookmarks and runbooks.
struct MovedPage {
  std::string_view from;
  std::string_view to;
};
constexpr MovedPage kMovedPages[] = {{"replicas.md", "replication"},
                                     {"differences-from-redis.md", "redis-compatibility"}};
// No time to live needs more: 300 years.
constexpr std::int64_t kTtlSecondsMax = 10'000'000'000;

// The page may do what it needs and nothing else, whatever text gets into it.
constexpr std::string_view kPageHeaders =
    "Content-Security-Policy: default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'; "
    "connect-src 'self'; img-src data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'\r\n"
    "Referrer-Policy: no-referrer\r\n";

constexpr std::string_view kPaths =
    "/key/{key}      GET, HEAD, PUT, POST, DELETE\n"
    "/memory/{key}   the bytes that a key takes\n"
    "/randomkey      the name of a random key\n"
    "/busykeys       the keys that are used most\n"
    "/slowlog        the latest slow commands\n"
    "/clients        the connections of clients\n"
    "/cluster        the cluster as JSON\n"
    "/metrics        for Prometheus\n"
    "/healthz        whether this process lives\n"
    "/readyz         whether it can serve\n"
    "/readyz/self    the same, whatever other processes do\n";

HttpPlan answer(HttpAnswer what) {
  HttpPlan plan;
  plan.answer = std::move(what);
  return plan;
}

HttpPlan refuse(int status, std::string_view what) {
  return answer(refusal(status, what));
}

HttpPlan refuse_method(const HttpRequest& request, std::string_view allowed) {
  HttpPlan plan = request.method == "OPTIONS"
                      ? answer({.status = 204, .content_type = "", .body = "", .more = ""})
                      : refuse(405, fmt::format("{} is not allowed for this path; allowed: {}",
                                                printable(request.method), allowed));
  plan.answer.more = fmt::format("Allow: {}\r\n", allowed);
  return plan;
}

HttpPlan command(std::vector<std::string> words, ReplyForm form) {
  HttpPlan plan;
  plan.is_command = true;
  plan.before = std::move(words);
  plan.form = form;
  return plan;
}

bool is_safe(const HttpRequest& request) {
  return request.method == "GET" || request.method == "HEAD" || request.method == "OPTIONS";
}

// A browser sends its user's certificate with whatever page asks for it: what changes something must come
// from a page of this server, or from no page at all.
bool is_of_another_site(const HttpRequest& request) {
  const std::string site = request.field("sec-fetch-site");
  if (site == "cross-site" || site == "same-site") return true;
  const std::string origin = request.field("origin");
  return !origin.empty() && !equals_ignore_case(origin, "https://" + request.field("host"));
}

// host[:port], as far as it matters here: nothing that ends a host, and no user.
bool is_host(std::string_view host) {
  return std::all_of(host.begin(), host.end(), [](char c) {
    return static_cast<unsigned char>(c) > ' ' && c != 0x7f &&
           std::string_view("@/\\?#\"<>^`{|}").find(c) == std::string_view::npos;
  });
}

// Appends MATCH and NOMATCH.
Result<void> add_conditions(const HttpRequest& request, std::vector<std::string>& words) {
  constexpr std::pair<std::string_view, std::string_view> kConditions[] = {{"if-match", "MATCH"},
                                                                           {"if-none-match", "NOMATCH"}};
  for (const auto& [field, word] : kConditions) {
    if (!request.has(field)) continue;
    auto tags = tags_of_condition(request.field(field),
                                  word == "NOMATCH" ? TagComparison::kWeak : TagComparison::kStrong);
    if (!tags) return Error{fmt::format("{}: {}", field, tags.error().message)};
    words.emplace_back(word);
    words.push_back(std::move(*tags));
  }
  return {};
}

Result<void> take_database(const std::string& text, HttpPlan& plan) {
  if (plan.database) return Error{"the parameter db is given twice"};
  const auto number = parse_uint64(text);
  if (!number || *number >= kSelectableDatabases) {
    return Error{
        fmt::format("db '{}' is not a number from 0 to {}", printable(text), kSelectableDatabases - 1)};
  }
  plan.database = static_cast<std::uint8_t>(*number);
  return {};
}

// Appends EX, and takes the database.
Result<void> add_parameters(const HttpTarget& target, HttpPlan& plan, std::vector<std::string>& words) {
  for (const auto& [name, value] : target.queries) {
    if (name == "db") {
      if (const auto taken = take_database(value, plan); !taken) return taken.error();
      continue;
    }
    if (name != "ttl" || !plan.takes_body) {
      return Error{fmt::format(
          "unknown parameter '{}'; known are db=NUMBER and, for PUT and POST, ttl=SECONDS", printable(name))};
    }
    if (!words.empty() && words.front() == "EX") return Error{"the parameter ttl is given twice"};
    const auto seconds = parse_int64(value);
    if (!seconds || *seconds <= 0 || *seconds > kTtlSecondsMax) {
      return Error{fmt::format("ttl '{}' is not a positive number of seconds", printable(value))};
    }
    words.emplace_back("EX");
    words.push_back(value);
  }
  return {};
}

// Appends RANGE, and IFRANGE for If-Range. A tag that is none of ours, or a date, is never the current one:
// then the range does not count (RFC 9110, 13.1.5).
void add_range(const HttpRequest& request, HttpPlan& plan) {
  const std::string range = single_byte_range(request.field("range"));
  if (range.empty()) return;
  std::vector<std::string> words{"RANGE", range};
  if (request.has("if-range")) {
    auto tag = tags_of_condition(request.field("if-range"), TagComparison::kStrong);
    if (!tag || !is_tag(*tag)) return;
    words.emplace_back("IFRANGE");
    words.push_back(std::move(*tag));
  }
  plan.range_words = words.size();
  plan.before.insert(plan.before.end(), words.begin(), words.end());
}

// A body that is a part of a value must not replace the whole (RFC 9110, 14.5).
Result<void> check_body_is_whole(const HttpRequest& request, HttpPlan& plan) {
  if (!request.has("content-range")) return {};
  plan.whole_bytes = whole_length(request.field("content-range"));
  const bool is_as_long = request.chunked || request.content_length.value_or(0) == plan.whole_bytes;
  if (plan.whole_bytes && is_as_long) return {};
  return Error{std::string(kPartRefused)};
}

HttpPlan plan_key(const HttpRequest& request, const HttpTarget& target) {
  struct Method {
    std::string_view name;
    const char* word;
    ReplyForm form;
  };
  constexpr Method kMethods[] = {{"GET", "GET", ReplyForm::kRead},
                                 {"HEAD", "HEAD", ReplyForm::kLook},
                                 {"PUT", "PUT", ReplyForm::kWrite},
                                 {"POST", "PUT", ReplyForm::kWrite},
                                 {"DELETE", "DELETE", ReplyForm::kDelete}};
  const auto* method = std::find_if(std::begin(kMethods), std::end(kMethods),
                                    [&](const Method& row) { return row.name == request.method; });
  if (method == std::end(kMethods)) return refuse_method(request, "GET, HEAD, PUT, POST, DELETE, OPTIONS");
  auto key = percent_decoded(target.path.substr(kKeyPrefix.size()));
  if (!key) return refuse(400, key.error().message);
  HttpPlan plan = command({"REST", method->word, std::move(*key)}, method->form);
  plan.takes_body = method->form == ReplyForm::kWrite;
  std::vector<std::string>& options = plan.takes_body ? plan.after : plan.before;
  if (const auto added = add_parameters(target, plan, options); !added)
    return refuse(400, added.error().message);
  if (!plan.database) plan.database = 0;
  if (const auto added = add_conditions(request, options); !added) return refuse(400, added.error().message);
  if (plan.form == ReplyForm::kRead) add_range(request, plan);
  if (plan.takes_body) {
    if (const auto whole = check_body_is_whole(request, plan); !whole)
      return refuse(400, whole.error().message);
  }
  return plan;
}

HttpPlan answer_html(std::string_view page) {
  return answer({.content_type = "text/html; charset=utf-8",
                 .body = std::string(page),
                 .more = std::string(kPageHeaders)});
}

// /docs/metrics.md is the file, /docs/metrics the same to be read in a browser, /docs/ the list of pages.
HttpPlan plan_manual(std::string_view name, const HttpPages& pages) {
  const bool is_file = name.find('.') != std::string_view::npos;
  const std::string file = is_file ? std::string(name) : std::string(name.empty() ? "index" : name) + ".md";
  for (const MovedPage& moved : kMovedPages) {
    if (file != moved.from || pages.manual_file == nullptr) continue;
    const std::string path = fmt::format("{}{}{}", kManualPrefix, moved.to, is_file ? ".md" : "");
    return answer({.status = 301,
                   .body = fmt::format("this page is now {}\n", path),
                   .more = fmt::format("Location: {}\r\n", path)});
  }
  const std::string_view text = pages.manual_file == nullptr ? std::string_view() : pages.manual_file(file);
  if (text.empty()) return refuse(404, fmt::format("the manual has no page '{}'", printable(name)));
  return is_file ? answer({.body = std::string(text)}) : answer_html(pages.manual_reader);
}

HttpPlan plan_memory(std::string_view escaped_key) {
  auto key = percent_decoded(escaped_key);
  if (!key) return refuse(400, key.error().message);
  HttpPlan plan = command({"MEMORY", "USAGE", std::move(*key)}, ReplyForm::kAnything);
  plan.database = 0;
  return plan;
}

std::optional<HttpPlan> plan_health(std::string_view path) {
  std::optional<HttpPlan> plan;
  if (path == "/healthz") plan = answer({.body = "ok\n"});
  if (path == "/readyz") plan = command({"READY"}, ReplyForm::kReady);
  if (path == "/readyz/self") plan = command({"READY", "SELF"}, ReplyForm::kReady);
  if (plan) plan->needs_role = false;
  return plan;
}

// Pages that are what a command says; nullopt: there is none at this path.
std::optional<HttpPlan> plan_report(std::string_view path) {
  if (path == "/cluster") return command({"CLUSTER", "STATUS"}, ReplyForm::kJson);
  if (path == "/metrics") return command({"METRICS"}, ReplyForm::kMetrics);
  if (path == "/clients") return command({"CLIENT", "LIST"}, ReplyForm::kText);
  if (path == "/slowlog") return command({"SLOWLOG", "GET", "100"}, ReplyForm::kAnything);
  if (path == "/busykeys") return command({"BUSYKEYS"}, ReplyForm::kAnything);
  if (path.starts_with(kMemoryPrefix)) return plan_memory(path.substr(kMemoryPrefix.size()));
  if (path == "/randomkey") {
    HttpPlan plan = command({"RANDOMKEY"}, ReplyForm::kAnything);
    plan.database = 0;
    return plan;
  }
  return plan_health(path);
}

HttpPlan plan_health_only(const HttpRequest& request, std::string_view path) {
  std::optional<HttpPlan> plan = path == "/metrics" ? plan_report(path) : plan_health(path);
  if (!plan) return refuse(404, "this port has only /healthz, /readyz, /readyz/self and /metrics");
  if (request.method != "GET" && request.method != "HEAD")
    return refuse_method(request, "GET, HEAD, OPTIONS");
  plan->needs_role = false;
  return std::move(*plan);
}

HttpPlan plan_page(const HttpRequest& request, std::string_view path, const HttpPages& pages) {
  std::optional<HttpPlan> plan = plan_report(path);
  if (!plan && path.starts_with(kManualPrefix)) plan = plan_manual(path.substr(kManualPrefix.size()), pages);
  if (!plan && path == "/")
    plan = pages.front.empty() ? answer({.body = std::string(kPaths)}) : answer_html(pages.front);
  if (!plan) return refuse(404, fmt::format("there is nothing at {}; see /", printable(path)));
  if (request.method != "GET" && request.method != "HEAD")
    return refuse_method(request, "GET, HEAD, OPTIONS");
  return std::move(*plan);
}

}  // namespace

HttpAnswer refusal(int status, std::string_view what) {
  HttpAnswer answer{.status = status, .body = std::string(what) + "\n"};
  if (status == 401) answer.more = "WWW-Authenticate: Basic realm=\"Ringhold\", charset=\"UTF-8\"\r\n";
  if (status == 503) answer.more = "Retry-After: 1\r\n";
  return answer;
}

HttpPlan plan_request(const HttpRequest& request, const HttpPages& pages) {
  if (request.minor_version > 0 && !request.has("host")) return refuse(400, "a request needs one Host field");
  if (std::count_if(request.fields.begin(), request.fields.end(),
                    [](const auto& field) { return field.first == "host"; }) > 1) {
    return refuse(400, "a request needs one Host field, not several");
  }
  if (!is_host(request.field("host"))) return refuse(400, "the Host field names no host");
  const auto target = parse_target(request.target);
  if (!target) return refuse(400, target.error().message);
  if (request.has("expect") && !equals_ignore_case(request.field("expect"), "100-continue")) {
    return refuse(417, "the only supported expectation is 100-continue");
  }
  if (!is_safe(request) && is_of_another_site(request)) {
    return refuse(403, "requests that change something are refused from pages of other sites");
  }
  if (pages.is_health_only) return plan_health_only(request, target->path);
  if (target->path.starts_with(kKeyPrefix)) return plan_key(request, *target);
  return plan_page(request, target->path, pages);
}

}  // namespace ringhold
