// PasswordGate: admits a program that logs in with the tunnel's secret, by AUTH or HELLO AUTH.
//
// The relay's connection has already logged in with `credentials`, if there are any. The gate answers the
// first AUTH itself. It replaces every other login with the secret by one command that has the same reply.
//
// RESET logs the connection out, so no command may follow it on that connection. Otherwise, if the next login
// failed, a tenant's commands would run as the certificate's user.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "client/connection/connection.h"
#include "client/gates/gate.h"
#include "common/resp/request_parser.h"

namespace ringhold::client {

class PasswordGate final : public Gate {
 public:
  PasswordGate(std::string secret, std::optional<Credentials> credentials)
      : secret_(std::move(secret)), credentials_(std::move(credentials)) {}

  Result<void> filter(GateBuffers& buffers) override;
  std::string_view greeting() const override { return greeting_; }
  std::string_view logout_reply() const override {
    return identity_ == Identity::kLoggedOut ? "+RESET\r\n" : "";
  }

 private:
  // The identity that this connection has at the server.
  enum class Identity {
    kTunnel,
    kProgram,    // The program has logged in with its own password.
    kLoggedOut,  // RESET has undone the login with `credentials_`.
  };
  using Words = RequestParser::Arguments;

  bool is_secret(Words login) const;
  void authenticate(Words words, GateBuffers& buffers);
  void forward(Words words, GateBuffers& buffers);
  void replace_login(Words words, Words login, ByteBuffer& out) const;
  Error refuse_malformed(GateBuffers& buffers) const;

  std::string secret_;
  std::optional<Credentials> credentials_;
  RequestParser parser_{RequestLimits::before_auth()};
  Identity identity_ = Identity::kTunnel;
  std::string_view greeting_;
};

}  // namespace ringhold::client
