// BrowserGate: forwards HTTP requests for /SECRET/PATH as requests for /PATH, with the client's credentials.
//
// The secret is in the path, because a browser would send a cookie to every port of the host. Every request
// is checked, because a browser shares its connections among pages. The server's Referrer-Policy keeps the
// path from leaking to other origins.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "client/connection/connection.h"
#include "client/gates/gate.h"
#include "common/http/request_parser.h"

namespace ringhold::client {

class BrowserGate final : public Gate {
 public:
  BrowserGate(std::string secret, Address server, std::optional<Credentials> credentials)
      : secret_(std::move(secret)), server_(std::move(server)), credentials_(std::move(credentials)) {}

  Result<void> filter(GateBuffers& buffers) override;
  std::string unavailable(const Error& why) const override;

 private:
  Result<void> handle_request_head(const HttpRequest& request, GateBuffers& buffers);
  std::string forwarded_head(const HttpRequest& request, std::string_view target) const;
  Error refuse(int status, const std::string& why, GateBuffers& buffers, std::string_view fields = {}) const;

  std::string secret_;
  Address server_;
  std::optional<Credentials> credentials_;
  HttpRequestParser parser_;
  bool is_in_body_ = false;
  bool is_websocket_ = false;
};

}  // namespace ringhold::client
