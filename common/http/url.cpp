#include "common/http/url.h"

#include "common/base/percent_encoding.h"
#include "common/base/text.h"

namespace ringhold {

Result<HttpTarget> parse_target(std::string_view target) {
  for (const std::string_view scheme : {"https://", "http://"}) {
    if (!equals_ignore_case(target.substr(0, scheme.size()), scheme)) continue;
    const std::size_t path = target.find_first_of("/?", scheme.size());
    target = path == std::string_view::npos || target[path] == '?' ? "/" : target.substr(path);
  }
  HttpTarget parsed;
  const std::size_t mark = target.find('?');
  parsed.path = target.substr(0, mark);
  if (!parsed.path.starts_with('/')) return Error{"the request's target must begin with a '/'"};
  std::string_view query = mark == std::string_view::npos ? "" : target.substr(mark + 1);
  while (!query.empty()) {
    const std::string_view pair = take_up_to(query, '&');
    if (pair.empty()) continue;
    const std::size_t equals = pair.find('=');
    auto name = percent_decoded(pair.substr(0, equals));
    auto value = percent_decoded(equals == std::string_view::npos ? "" : pair.substr(equals + 1));
    if (!name) return name.error();
    if (!value) return value.error();
    parsed.queries.emplace_back(std::move(*name), std::move(*value));
  }
  return parsed;
}

}  // namespace ringhold
