#include "common/http/plan.h"

#include <doctest/doctest.h>
#include <fmt/ranges.h>

#include "common/base/percent_encoding.h"
#include "common/http/etag.h"
#include "common/http/url.h"

namespace ringhold {
namespace {

HttpRequest request(std::string method, std::string target,
                    std::vector<std::pair<std::string, std::string>> fields = {}) {
  HttpRequest made{.method = std::move(method), .target = std::move(target), .fields = std::move(fields)};
  made.fields.emplace_back("host", "h:1");
  return made;
}

// Each file's content is its name.
constexpr HttpPages kPages{
    .dashboard_file =
        [](std::string_view name) { return name.starts_with("no") ? std::string_view() : name; },
    .manual_file =
        [](std::string_view name) {
          return name == "index.md" || name == "a.md" || name == "b.yml" || name == "images/c.png"
                     ? name
                     : std::string_view();
        }};

// The command with "<body>" in the body's place, or the status of the refusal.
std::string plan_of(const HttpRequest& asked) {
  const HttpPlan plan = plan_request(asked, kPages);
  if (!plan.is_command) return std::to_string(plan.answer.status);
  std::vector<std::string> words = plan.before;
  if (plan.takes_body) words.emplace_back("<body>");
  words.insert(words.end(), plan.after.begin(), plan.after.end());
  return fmt::format("{}", fmt::join(words, " "));
}

TEST_CASE("http: requests for keys become commands") {
  CHECK(plan_of(request("GET", "/key/a/b%20c%2Fd+e")) == "REST GET a/b c/d+e");
  CHECK(plan_of(request("GET", "https://h:1/key/a")) == "REST GET a");
  CHECK(plan_of(request("HEAD", "/key/a")) == "REST HEAD a");
  CHECK(plan_of(request("PUT", "/key/")) == "REST PUT  <body>");
  CHECK(plan_of(request("POST", "/key/a?ttl=60")) == "REST PUT a <body> EX 60");
  CHECK(plan_of(request("DELETE", "/key/a", {{"if-match", "\"0123456789abcdef\""}})) ==
        "REST DELETE a MATCH 0123456789abcdef");
  CHECK(plan_of(request("PUT", "/key/a", {{"if-none-match", "*"}})) == "REST PUT a <body> NOMATCH *");
  CHECK(plan_of(request("PUT", "/key/a?db=15&ttl=60")) == "REST PUT a <body> EX 60");
  CHECK(plan_request(request("GET", "/key/a?db=15"), {}).database == 15);
  CHECK(plan_request(request("GET", "/key/a"), {}).database == 0);
  CHECK_FALSE(plan_request(request("GET", "/metrics"), {}).database);
  CHECK(plan_request(request("GET", "/key/%00%ff"), {}).before[2] == std::string("\0\xff", 2));
}

TEST_CASE("http: OPTIONS is a probe, as HAProxy sends it") {
  for (const char* target : {"/", "*", "/readyz/self"}) {
    CHECK(plan_of(request("OPTIONS", target)) == "READY SELF");
    CHECK_FALSE(plan_request(request("OPTIONS", target), kPages).needs_role);
    CHECK(plan_request(request("OPTIONS", target), {.is_health_only = true}).is_command);
  }
  CHECK(plan_of(request("OPTIONS", "/readyz")) == "READY");
  CHECK(plan_request(request("GET", "/"), kPages).needs_role);
  CHECK(plan_request(request("OPTIONS", "/cluster"), kPages).needs_role);
}

TEST_CASE("http: what is wrong with a request for a key is said before it is executed") {
  for (const char* key : {"%", "%4", "%zz", "a%2", "%%20"}) {
    CHECK(plan_of(request("GET", std::string("/key/") + key)) == "400");
  }
  for (const char* query :
       {"ttl=0", "ttl=-1", "ttl=", "ttl=1.5", "ttl=99999999999999", "tll=5", "ttl=%zz", "ttl=5&ttl=6"}) {
    CHECK(plan_of(request("PUT", std::string("/key/a?") + query)) == "400");
  }
  CHECK(plan_of(request("GET", "/key/a?ttl=5")) == "400");
  for (const char* query : {"db=16", "db=-1", "db=", "db=x", "db=1&db=1", "DB=1"})
    CHECK(plan_of(request("GET", std::string("/key/a?") + query)) == "400");
  CHECK(plan_of(request("PATCH", "/key/a")) == "405");
  CHECK(plan_of(request("OPTIONS", "/key/a")) == "204");
  CHECK(plan_of(request("PUT", "/key/a", {{"if-match", "unquoted"}})) == "400");
  CHECK(plan_of(request("PUT", "/key/a", {{"expect", "miracles"}})) == "417");
  CHECK(plan_of(request("PUT", "/key/a", {{"host", "second"}})) == "400");
  CHECK(plan_of({.method = "GET", .target = "/key/a"}) == "400");
  for (const char* host : {"local host", "me@localhost", "local/host", "h\x7f"}) {
    CHECK(plan_of({.method = "GET", .target = "/key/a", .fields = {{"host", host}}}) == "400");
  }
  CHECK(plan_of(request("GET", "*")) == "400");
}

TEST_CASE("http: a range is asked for with GET alone, and only as long as If-Range may hold") {
  const std::string tag = "0123456789abcdef";
  CHECK(plan_of(request("GET", "/key/a", {{"range", "bytes=5-"}})) == "REST GET a RANGE 5-");
  CHECK(plan_of(request("GET", "/key/a", {{"range", "bytes=5-"}, {"if-match", "*"}})) ==
        "REST GET a MATCH * RANGE 5-");
  CHECK(plan_of(request("GET", "/key/a", {{"range", "bytes=5-"}, {"if-range", '"' + tag + '"'}})) ==
        "REST GET a RANGE 5- IFRANGE " + tag);
  for (const std::string& other : {"W/\"" + tag + '"', std::string("\"v1\""), std::string("*"), std::string(),
                                   std::string("Sun, 06 Nov 1994 08:49:37 GMT")}) {
    CHECK(plan_of(request("GET", "/key/a", {{"range", "bytes=5-"}, {"if-range", other}})) == "REST GET a");
  }
  CHECK(plan_of(request("GET", "/key/a", {{"if-range", '"' + tag + '"'}})) == "REST GET a");
  CHECK(plan_of(request("GET", "/key/a", {{"range", "pages=5-"}})) == "REST GET a");
  CHECK(plan_of(request("HEAD", "/key/a", {{"range", "bytes=5-"}})) == "REST HEAD a");
  CHECK(plan_of(request("PUT", "/key/a", {{"range", "bytes=5-"}})) == "REST PUT a <body>");
}

TEST_CASE("http: a body that is a part of a value is refused") {
  const auto put = [](const char* method, const char* range, std::uint64_t length) {
    HttpRequest asked = request(method, "/key/a", {{"content-range", range}});
    asked.content_length = length;
    return plan_of(asked);
  };
  CHECK(put("PUT", "bytes 50-99/100", 50) == "400");
  CHECK(put("POST", "bytes 50-99/100", 50) == "400");
  CHECK(put("PUT", "bytes 0-99/100", 50) == "400");
  CHECK(put("PUT", "nonsense", 100) == "400");
  CHECK(put("PUT", "bytes 0-99/100", 100) == "REST PUT a <body>");
}

TEST_CASE("http: a page of another site neither changes nor reads anything") {
  using Fields = std::vector<std::pair<std::string, std::string>>;
  const Fields others[] = {{{"origin", "https://evil.example"}},
                           {{"origin", "null"}},
                           {{"origin", "http://h:1"}},
                           {{"sec-fetch-site", "same-site"}},
                           {{"sec-fetch-site", "cross-site"}}};
  for (const Fields& fields : others) {
    CHECK(plan_of(request("PUT", "/key/a", fields)) == "403");
    CHECK(plan_of(request("DELETE", "/key/a", fields)) == "403");
    CHECK(plan_of(request("DELETE", "/key/a?ticket=1", fields)) == "403");
    for (const char* path : {"/key/a", "/cluster", "/", "/resp"})
      CHECK(plan_of(request("GET", path, fields)) == "403");
  }
  const auto link = [](const char* path, const char* destination) {
    return plan_of(request(
        "GET", path,
        {{"sec-fetch-site", "cross-site"}, {"sec-fetch-mode", "navigate"}, {"sec-fetch-dest", destination}}));
  };
  CHECK(plan_of(request("GET", "/dashboard/main.js", {{"origin", "http://gateway"}})) == "200");
  CHECK(link("/", "document") == "200");
  CHECK(link("/docs/a", "document") == "200");
  CHECK(link("/", "iframe") == "403");
  CHECK(link("/key/a", "document") == "403");
  CHECK(link("/memory/a", "document") == "403");
  CHECK(plan_of(request("PUT", "/key/a", {{"origin", "https://h:1"}, {"sec-fetch-site", "same-origin"}})) ==
        "REST PUT a <body>");
}

TEST_CASE("http: the handshake of a WebSocket") {
  const auto handshake = [](const char* key, const char* version) {
    return plan_request(request("GET", "/resp",
                                {{"upgrade", "WebSocket"},
                                 {"connection", "keep-alive, Upgrade"},
                                 {"sec-websocket-key", key},
                                 {"sec-websocket-version", version}}),
                        {});
  };
  const HttpPlan plan = handshake("dGhlIHNhbXBsZSBub25jZQ==", "13");  // the example of RFC 6455, 1.3
  CHECK(plan.answer.status == 101);
  CHECK(plan.answer.more.ends_with("Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n"));
  CHECK(plan.needs_role);
  CHECK(handshake("c2hvcnQ=", "13").answer.status == 400);
  CHECK(handshake("dGhlIHNhbXBsZSBub25jZQ==", "8").answer.status == 426);
  CHECK(plan_of(request("GET", "/resp")) == "426");
  CHECK(plan_of(request("POST", "/resp")) == "405");
}

TEST_CASE("http: pages") {
  CHECK(plan_of(request("GET", "/metrics?format=text")) == "METRICS");
  CHECK(plan_of(request("HEAD", "/cluster")) == "CLUSTER STATUS");
  CHECK(plan_of(request("GET", "/readyz")) == "READY");
  CHECK_FALSE(plan_request(request("GET", "/readyz"), {}).needs_role);
  CHECK_FALSE(plan_request(request("GET", "/healthz"), {}).needs_role);
  CHECK(plan_request(request("GET", "/"), kPages).answer.body == "index.html");
  CHECK(plan_request(request("GET", "/dashboard/keys/view.js"), kPages)
            .answer.content_type.starts_with("text/javascript"));
  CHECK(plan_of(request("GET", "/dashboard/nothing.js")) == "404");
  CHECK(plan_of(request("GET", "/events?kind=flush&count=5")) == "EVENTS kind flush count 5");
  CHECK(plan_of(request("GET", "/events?count=x")) == "400");
  CHECK(plan_of(request("GET", "/events?what=x")) == "400");
  CHECK(plan_request(request("GET", "/"), {}).answer.body.find("/metrics") != std::string::npos);
  CHECK(plan_of(request("POST", "/metrics")) == "405");
  CHECK(plan_of(request("GET", "/key")) == "404");
  CHECK(plan_of(request("GET", "/favicon.ico")) == "404");
  CHECK(plan_of(request("GET", "/clients")) == "CLIENT LIST");
  CHECK(plan_of(request("GET", "/slowlog")) == "SLOWLOG GET 100");
  CHECK(plan_of(request("GET", "/memory/a%20b/c")) == "MEMORY USAGE a b/c");
  CHECK(plan_of(request("GET", "/memory/%zz")) == "400");
  CHECK(plan_of(request("POST", "/memory/a")) == "405");
  for (const char* path : {"/clients", "/slowlog", "/busykeys", "/randomkey", "/memory/a"})
    CHECK(plan_request(request("GET", path), {}).needs_role);
}

TEST_CASE("http: the manual") {
  const auto body = [](const char* path) {
    const HttpAnswer answer = plan_request(request("GET", path), kPages).answer;
    return answer.status == 200 ? answer.body : std::to_string(answer.status);
  };
  CHECK(body("/docs/") == "manual.html");
  CHECK(body("/docs/a") == "manual.html");
  CHECK(body("/docs/a.md") == "a.md");
  CHECK(body("/docs/b.yml") == "b.yml");
  CHECK(plan_request(request("GET", "/docs/images/c.png"), kPages).answer.content_type == "image/png");
  CHECK(body("/docs/b") == "404");
  CHECK(body("/docs/../a.md") == "404");
  CHECK(plan_request(request("GET", "/docs/a.md"), {}).answer.status == 404);  // a data server has no manual
}

TEST_CASE("http: conditions") {
  const auto strong = [](std::string_view value) { return tags_of_condition(value, TagComparison::kStrong); };
  const std::string a(16, 'a');
  const std::string b(16, 'b');
  CHECK(*strong(" *") == "*");
  CHECK(*strong("\"" + a + "\"") == a);
  CHECK(*strong("\"" + a + "\" ,\t\"" + b + "\"") == a + "," + b);
  CHECK(*strong("\"x,y\", \"" + b + "\"") == b);
  CHECK(*strong("W/\"" + a + "\"") == "-");
  CHECK(*tags_of_condition("W/\"" + a + "\"", TagComparison::kWeak) == a);
  CHECK(*strong("\"\"") == "-");
  for (const char* bad : {"", "a", "\"", "\"a", "\"a\" \"b\"", "\"a\",", "*,\"a\"", "w/\"a\""}) {
    CHECK_FALSE(strong(bad).ok());
  }
}

TEST_CASE("http: targets") {
  CHECK(*percent_decoded("a%20b%2Bc+d") == "a b+c+d");
  const auto target = parse_target("/p%20q?a=1&&b&c=%3D=");
  REQUIRE(target.ok());
  CHECK(target->path == "/p%20q");
  CHECK(target->queries == decltype(target->queries){{"a", "1"}, {"b", ""}, {"c", "=="}});
  CHECK(parse_target("HTTPS://host")->path == "/");
  CHECK_FALSE(parse_target("host:443").ok());
}

}  // namespace
}  // namespace ringhold
