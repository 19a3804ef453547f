#include "common/http/plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "common/base/database.h"
#include "common/base/linear_search.h"
#include "common/base/percent_encoding.h"
#include "common/base/text.h"
#include "common/http/byte_range.h"
#include "common/http/etag.h"
#include "common/http/pages.h"
#include "common/http/response.h"
#include "common/http/socket_tickets.h"
#include "common/http/url.h"
#include "common/http/websocket.h"

namespace ringhold {

namespace {

constexpr std::string_view kKeyPrefix = "/key/";
constexpr std::string_view kMemoryPrefix = "/memory/";
constexpr std::string_view kTunnelPath = "/resp";
// No time to live needs more: 300 years.
constexpr std::int64_t kTtlSecondsMax = 10'000'000'000;

constexpr std::string_view kPaths =
    "/key/{key}      GET, HEAD, PUT, POST, DELETE\n"
    "/memory/{key}   the bytes that a key takes\n"
    "/randomkey      the name of a random key\n"
    "/busykeys       the keys that are used most\n"
    "/slowlog        the latest slow commands\n"
    "/clients        the connections of clients\n"
    "/resp           any command: RESP in a WebSocket\n"
    "/cluster        the cluster as JSON\n"
    "/events         what has happened in it, and who did it\n"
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

// A gateway may have rewritten Host, so the browser's own word counts first.
bool has_other_origin(const HttpRequest& request) {
  const std::string origin = request.field("origin");
  return !origin.empty() && request.field("sec-fetch-site") != "same-origin" &&
         !equals_ignore_case(origin, "https://" + request.field("host"));
}

// Why a request is refused for the page that it comes from; empty if it is not. A browser sends its user's
// certificate and password with whatever page asks for it. Even a picture or a script that fails to load
// would tell that page whether a key exists, so all it may do is link to what is not a key.
std::string_view why_foreign(const HttpRequest& request, std::string_view path, bool has_ticket) {
  const std::string site = request.field("sec-fetch-site");
  const bool is_other_site = site == "cross-site" || site == "same-site";
  const bool is_other_origin = has_other_origin(request);
  if (!is_safe(request) || path == kTunnelPath) {
    return is_other_site || (is_other_origin && !has_ticket)
               ? "requests that change something are refused from pages of other sites"
               : "";
  }
  // Over plain HTTP to a gateway, browsers load modules with Origin but without Sec-Fetch-Site. The page's
  // sources are no secret.
  if (site.empty() ? !is_other_origin || path.starts_with(kDashboardPrefix) : !is_other_site) return "";
  const bool is_link =
      request.field("sec-fetch-mode") == "navigate" && request.field("sec-fetch-dest") == "document";
  if (is_link && !path.starts_with(kKeyPrefix) && !path.starts_with(kMemoryPrefix)) return "";
  return "pages of other sites may not read this; enter the address yourself";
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
  const Method* method = find_by(kMethods, &Method::name, request.method);
  if (method == nullptr) return refuse_method(request, "GET, HEAD, PUT, POST, DELETE, OPTIONS");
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

// Whether a header field that is a list has that word.
bool lists_token(std::string_view list, std::string_view token) {
  while (!list.empty()) {
    const std::size_t end = std::min(list.find_first_of(", \t"), list.size());
    if (equals_ignore_case(list.substr(0, end), token)) return true;
    list.remove_prefix(std::min(end + 1, list.size()));
  }
  return false;
}

std::string_view ticket_of(const HttpTarget& target) {
  for (const auto& [name, value] : target.queries) {
    if (name == "ticket" && target.path == kTunnelPath) return value;
  }
  return {};
}

// The opening handshake of a WebSocket (RFC 6455, 4.2).
HttpPlan plan_tunnel(const HttpRequest& request, std::string_view ticket) {
  if (request.method != "GET") return refuse_method(request, "GET, OPTIONS");
  if (request.minor_version == 0 || !lists_token(request.field("upgrade"), "websocket") ||
      !lists_token(request.field("connection"), "upgrade") ||
      request.field("sec-websocket-version") != "13") {
    HttpPlan plan = refuse(426, "this path carries RESP in a WebSocket of version 13");
    plan.answer.more = "Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n";
    return plan;
  }
  const auto accept = websocket_accept(request.field("sec-websocket-key"));
  if (!accept) return refuse(400, "Sec-WebSocket-Key must be 16 bytes in base64");
  if (request.chunked || request.content_length.value_or(0) > 0)
    return refuse(400, "the request for a WebSocket has no body");
  HttpPlan plan =
      answer({.status = kSwitchingProtocols,
              .content_type = "",
              .more = fmt::format("Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Accept: {}\r\n",
                                  *accept)});
  plan.ticket = ticket;
  // Behind a load balancer, another proxy may have issued it. A complete handshake does without.
  plan.needs_ticket = has_other_origin(request) ||
                      (SocketTickets::has_password(ticket) && request.field("authorization").empty());
  plan.database = 0;
  return plan;
}

HttpPlan plan_memory(std::string_view escaped_key) {
  auto key = percent_decoded(escaped_key);
  if (!key) return refuse(400, key.error().message);
  HttpPlan plan = command({"MEMORY", "USAGE", std::move(*key)}, ReplyForm::kAnything);
  plan.database = 0;
  return plan;
}

HttpPlan plan_events(const HttpTarget& target) {
  std::vector<std::string> words{"EVENTS"};
  for (const auto& [name, value] : target.queries) {
    if (name != "kind" && name != "count" && name != "since")
      return refuse(400,
                    fmt::format("unknown parameter '{}'; known are kind, count and since", printable(name)));
    if (name != "kind" && !parse_uint64(value))
      return refuse(400, fmt::format("{} '{}' is not a number", name, printable(value)));
    words.insert(words.end(), {name, value});
  }
  return command(std::move(words), ReplyForm::kJson);
}

std::optional<HttpPlan> plan_health(std::string_view path) {
  std::optional<HttpPlan> plan;
  if (path == "/healthz") plan = answer({.body = "ok\n"});
  if (path == "/readyz") plan = command({"READY"}, ReplyForm::kReady);
  if (path == "/readyz/self") plan = command({"READY", "SELF"}, ReplyForm::kReady);
  if (plan) plan->needs_role = false;
  return plan;
}

// HAProxy probes with OPTIONS unless it is given a method, and at "/" unless it is given a path.
std::optional<HttpPlan> plan_options_probe(const HttpRequest& request, std::string_view path) {
  if (request.method != "OPTIONS") return std::nullopt;
  std::optional<HttpPlan> plan = plan_health(path == "/" ? "/readyz/self" : path);
  if (plan) plan->answer.more = kProbeMethodsField;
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

HttpPlan plan_page(const HttpRequest& request, const HttpTarget& target, const HttpPages& pages) {
  const std::string_view path = target.path;
  std::optional<HttpPlan> plan = path == "/events" ? plan_events(target) : plan_report(path);
  if (auto page = plan ? std::nullopt : page_answer(path, pages)) plan = answer(std::move(*page));
  if (path == "/history" && pages.dashboard_file != nullptr)
    plan = command({"CLUSTER", "STATUS", "HISTORY"}, ReplyForm::kJson);
  if (path == "/ticket" && pages.tickets != nullptr) plan.emplace().issues_ticket = true;
  if (!plan && path == "/") plan = answer({.body = std::string(kPaths)});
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
  const bool is_about_server = request.method == "OPTIONS" && request.target == "*";
  const auto target = parse_target(is_about_server ? "/" : std::string_view(request.target));
  if (!target) return refuse(400, target.error().message);
  if (request.has("expect") && !equals_ignore_case(request.field("expect"), "100-continue")) {
    return refuse(417, "the only supported expectation is 100-continue");
  }
  const std::string_view ticket = ticket_of(*target);
  if (const std::string_view why = why_foreign(request, target->path, !ticket.empty()); !why.empty())
    return refuse(403, why);
  if (auto probe = plan_options_probe(request, target->path)) return std::move(*probe);
  if (pages.is_health_only) return plan_health_only(request, target->path);
  if (target->path.starts_with(kKeyPrefix)) return plan_key(request, *target);
  if (target->path == kTunnelPath) return plan_tunnel(request, ticket);
  return plan_page(request, *target, pages);
}

}  // namespace ringhold
