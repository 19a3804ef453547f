#include <doctest/doctest.h>

#include <string>
#include <string_view>

#include "client/gates/browser_gate.h"
#include "client/gates/password_gate.h"
#include "common/base/text.h"

namespace ringhold::client {
namespace {

struct GateOutcome {
  std::string to_server;
  std::string to_program;
  bool is_admitted = false;
  bool is_ended = false;

  bool operator==(const GateOutcome&) const = default;
};

GateOutcome feed_gate(Gate&& gate, std::string_view input, std::size_t step) {
  GateBuffers buffers;
  bool is_ended = false;
  for (std::size_t at = 0; at < input.size() && !is_ended; at += step) {
    buffers.from_program.append(input.substr(at, step));
    is_ended = !gate.filter(buffers);
  }
  buffers.to_program.append(gate.greeting());
  return {std::string(buffers.to_server.view()), std::string(buffers.to_program.view()), gate.has_admitted(),
          is_ended};
}

// The outcome must not depend on how the input is split.
template <typename SomeGate, typename... Settings>
GateOutcome through_gate(std::string_view input, const Settings&... settings) {
  GateOutcome whole = feed_gate(SomeGate(settings...), input, input.size());
  for (const std::size_t step : {1U, 7U, 50U})
    CHECK((feed_gate(SomeGate(settings...), input, step) == whole));
  return whole;
}

// Commands are separated by semicolons, their words by blanks.
std::string gate_commands(std::string_view script) {
  ByteBuffer out;
  ReplyWriter writer(out, RespVersion::k2);
  for (const std::string_view command : split_at(script, ';')) {
    const auto words = split_at(command, ' ');
    writer.array(words.size());
    for (const std::string_view word : words) writer.bulk(word);
  }
  return std::string(out.view());
}

GateOutcome through_tunnel(std::string_view script, const std::optional<Credentials>& credentials = {}) {
  return through_gate<PasswordGate>(gate_commands(script), "s3", credentials);
}

GateOutcome through_dashboard(std::string_view input, const std::optional<Credentials>& credentials = {}) {
  return through_gate<BrowserGate>(input, "s3", Address{"db", 1}, credentials);
}

std::string browser_head(const std::string& start, const std::string& fields = "") {
  return start + " HTTP/1.1\r\nHost: localhost:8\r\n" + fields + "\r\n";
}

std::string relayed_head(const std::string& start, const std::string& fields = "") {
  return start + " HTTP/1.1\r\nhost: db:1\r\nconnection: keep-alive\r\n" + fields + "\r\n";
}

TEST_CASE("open gate: passes RESP, and nothing of a browser") {
  CHECK(through_gate<OpenGate>("PING\r\nECHO HTTP/").to_server == "PING\r\nECHO HTTP/");
  for (const char* input : {"PUT / HTTP/1.1\r\nSET k v\r\n", "\x16\x03\nSET k v\r\n"})
    CHECK((through_gate<OpenGate>(input) == GateOutcome{.is_ended = true}));
}

TEST_CASE("password gate: nothing passes without the secret") {
  for (const std::string first :
       {"AUTH", "AUTH ", "AUTH s", "AUTH s4", "AUTH s33", "AUTH joe s3", "AUTH s3 x", "HELLO 3",
        "HELLO 3 AUTH s3", "HELLO 3 SETNAME AUTH default s3", "ECHO s3", "RESET"}) {
    CAPTURE(first);
    const GateOutcome outcome = through_tunnel(first + ";SET k v");
    CHECK((!outcome.is_admitted && outcome.to_server.empty()));
    CHECK(outcome.to_program.find("\r\n-NOAUTH") != std::string::npos);
  }
}

TEST_CASE("password gate: AUTH is answered, and lifts the limits") {
  const std::string large = "SET k " + std::string(limits::kUnauthenticatedBulkBytesMax + 1, 'v');
  CHECK(through_tunnel(large).is_ended);
  for (const std::string login : {"AUTH s3;", "auth default s3;", "AUTH  s3;"})
    CHECK((through_tunnel(login + large) == GateOutcome{gate_commands(large), "+OK\r\n", true, false}));
  CHECK(through_tunnel("AUTH x;AUTH s3").to_program.ends_with("REDIS_URL\r\n+OK\r\n"));
  CHECK(through_gate<PasswordGate>("\r\nAUTH s3\r\nPING\r\n*x\r\n", "s3", std::nullopt).to_server ==
        "PING\r\n*x\r\n");
}

TEST_CASE("password gate: other logins become one command each") {
  const char* script = "HELLO 3 AUTH default s3 SETNAME a;RESET;AUTH s3;hello 2 setname b auth default s3";
  CHECK(through_tunnel(script).to_program.empty());
  CHECK(through_tunnel(script).to_server ==
        gate_commands("HELLO 3 SETNAME a;RESET;CLIENT CAPA tunnel;hello 2 setname b"));
  script = "HELLO 3 AUTH default s3 SETNAME a;AUTH s3;hello 2 setname b auth default s3";
  CHECK(through_tunnel(script, Credentials{"u", "p"}).to_server ==
        gate_commands("HELLO 3 AUTH u p SETNAME a;AUTH u p;hello 2 setname b AUTH u p"));
  CHECK(through_tunnel("AUTH s3;AUTH joe x;AUTH s3").to_server == gate_commands("AUTH joe x;AUTH s3"));
}

TEST_CASE("password gate: after RESET no command runs as another user") {
  CHECK(through_tunnel("AUTH s3;RESET;DEL k").to_server == gate_commands("RESET;DEL k"));
  for (const char* script :
       {"AUTH s3;reset;DEL k", "AUTH s3;reset;AUTH x;DEL k", "AUTH s3;reset;AUTH s3;DEL k"})
    CHECK((through_tunnel(script, Credentials{"u", "p"}) ==
           GateOutcome{gate_commands("reset"), "+OK\r\n", true, false}));
}

TEST_CASE("browser gate: the server gets the client's login, and neither secret nor cookies") {
  const std::string fields =
      "Origin: http://localhost:8\r\nReferer: http://localhost:8/s3/\r\nCookie: a=b\r\nAuthorization: "
      "x\r\nSec-Fetch-Site: none\r\n";
  CHECK(through_dashboard(browser_head("GET /s3/key/a?db=1", fields), Credentials{"u", "p"}).to_server ==
        relayed_head("GET /key/a?db=1",
                     "origin: https://db:1\r\nauthorization: Basic dTpw\r\nsec-fetch-site: none\r\n"));
}

TEST_CASE("browser gate: every request needs the secret, the host and the origin") {
  for (const std::string& request :
       {browser_head("GET /"), browser_head("GET /s4/"), browser_head("GET /s33/"),
        browser_head("GET /x/s3/"), browser_head("OPTIONS *"),
        browser_head("GET /s3/", "Origin: http://localhost:9\r\n"),
        browser_head("GET /s3/", "Origin: null\r\n"), browser_head("GET /resp", "Upgrade: websocket\r\n"),
        std::string("GET /s3/ HTTP/1.0\r\n\r\n"),
        std::string("GET /s3/ HTTP/1.1\r\nHost: localhost.invalid:8\r\n\r\n")}) {
    CAPTURE(request);
    const GateOutcome first = through_dashboard(request);
    CHECK((first.to_program.starts_with("HTTP/1.1 403") && first.to_server.empty() && !first.is_admitted));
    CHECK(first.to_program.find("s3") == std::string::npos);
    CHECK((through_dashboard(browser_head("GET /s3/") + request) ==
           GateOutcome{relayed_head("GET /"), "", true, true}));
  }
  CHECK(through_dashboard(browser_head("GET /s3")).to_program.find("Location: /s3/\r\n") !=
        std::string::npos);
  CHECK(through_dashboard("PING\r\n").to_program.starts_with("HTTP/1.1 400"));
}

TEST_CASE("browser gate: bodies and frames pass unchanged") {
  const std::string body = "3\r\nabc\r\n0\r\n\r\n";
  for (const char* field : {"content-length: 13\r\n", "transfer-encoding: chunked\r\n"}) {
    CHECK(
        through_dashboard(browser_head("PUT /s3/key/k", field) + body + browser_head("GET /s3/")).to_server ==
        relayed_head("PUT /key/k", field) + body + relayed_head("GET /"));
  }
  CHECK(
      through_dashboard(browser_head("GET /s3/resp", "Connection: Upgrade\r\nUpgrade: websocket\r\n") + body)
          .to_server ==
      "GET /resp HTTP/1.1\r\nhost: db:1\r\nconnection: Upgrade, close\r\nupgrade: websocket\r\n\r\n" + body);
}

}  // namespace
}  // namespace ringhold::client
