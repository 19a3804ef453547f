#include "client/gates/browser_gate.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "common/base/json_text.h"
#include "common/base/text.h"
#include "common/http/response.h"

namespace ringhold::client {

namespace {

// These headers are not forwarded. Referer contains the secret, and cookies belong to other local services.
// The remaining headers are replaced with BrowserGate's own versions.
constexpr std::string_view kWithheldFields[] = {"authorization", "connection", "cookie",
                                                "host",          "origin",     "referer"};

// Returns true if the Host header names the loopback interface. Any other host name may belong to a website
// that now resolves to loopback (DNS rebinding). The port is not checked, because `ssh -L` may change it.
bool names_loopback(std::string_view host) {
  const std::string_view name = host.ends_with(']') ? host : host.substr(0, host.rfind(':'));
  return name == "127.0.0.1" || name == "[::1]" || equals_ignore_case(name, "localhost");
}

std::string closing_response(int status, std::string_view text, std::string_view fields) {
  return fmt::format(
      "HTTP/1.1 {} {}\r\nContent-Type: text/plain; charset=utf-8\r\nX-Content-Type-Options: nosniff\r\n"
      "Content-Length: {}\r\nConnection: close\r\n{}\r\n{}\n",
      status, http_reason(status), text.size() + 1, fields, text);
}

}  // namespace

Result<void> BrowserGate::filter(GateBuffers& buffers) {
  using Status = HttpRequestParser::Status;
  while (!is_websocket_) {
    const std::string_view input = buffers.from_program.view();
    if (input.empty() && parser_.needs_input()) return {};
    const HttpRequestParser::Step step = parser_.next(input, [](std::string_view /*body*/) {});
    if (step.status == Status::kError) return refuse(parser_.error_status(), parser_.error(), buffers);
    if (is_in_body_) buffers.to_server.append(input.substr(0, step.consumed));
    buffers.from_program.consume(step.consumed);
    if (step.status == Status::kNeedMore) return {};
    is_in_body_ = step.status == Status::kHead;
    if (!is_in_body_) continue;
    if (const Result<void> taken = handle_request_head(parser_.request(), buffers); !taken)
      return taken.error();
  }
  forward_all(buffers);
  return {};
}

Result<void> BrowserGate::handle_request_head(const HttpRequest& request, GateBuffers& buffers) {
  const std::string host = request.field("host");
  if (!names_loopback(host)) return refuse(403, "the host must be 127.0.0.1 or localhost", buffers);
  if (request.has("origin") && !equals_ignore_case(request.field("origin"), "http://" + host))
    return refuse(403, "pages of other origins may not use this dashboard", buffers);
  const std::string_view target = request.target;
  const std::size_t slash = std::min(target.find('/', 1), target.size());
  if (!target.starts_with('/') || !matches_secret(target.substr(1, slash - 1), secret_))
    return refuse(403, "open the whole link that `ringhold dashboard` has printed; it changes at each start",
                  buffers);
  if (slash == target.size())
    return refuse(301, "the link ends with a slash", buffers, fmt::format("Location: {}/\r\n", target));
  is_websocket_ = request.has("upgrade");
  buffers.to_server.append(forwarded_head(request, target.substr(slash)));
  admit();
  return {};
}

std::string BrowserGate::forwarded_head(const HttpRequest& request, std::string_view target) const {
  // Nothing is checked after a WebSocket upgrade, so the server must close the connection if it refuses the
  // upgrade.
  const char* connection = is_websocket_ ? "Upgrade, close" : request.keep_alive ? "keep-alive" : "close";
  std::string head = fmt::format("{} {} HTTP/1.{}\r\nhost: {}\r\nconnection: {}\r\n", request.method, target,
                                 request.minor_version, server_.text(), connection);
  if (request.has("origin")) head += fmt::format("origin: https://{}\r\n", server_.text());
  if (credentials_)
    head +=
        fmt::format("authorization: Basic {}\r\n", base64(credentials_->user + ":" + credentials_->password));
  for (const auto& [name, value] : request.fields) {
    if (std::count(std::begin(kWithheldFields), std::end(kWithheldFields), name) == 0)
      head += fmt::format("{}: {}\r\n", name, value);
  }
  return head + "\r\n";
}

// Only a new connection gets the error response. A reused connection is just closed; the browser then retries
// on a new connection, and gets the response there.
Error BrowserGate::refuse(int status, const std::string& why, GateBuffers& buffers,
                          std::string_view fields) const {
  if (!has_admitted()) buffers.to_program.append(closing_response(status, why, fields));
  return Error{"a request was not forwarded: " + why};
}

std::string BrowserGate::unavailable(const Error& why) const {
  return closing_response(503, "ringhold dashboard: " + why.message, {});
}

}  // namespace ringhold::client
