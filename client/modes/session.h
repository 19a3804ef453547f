// The settings that all modes of the client share: where to connect, and how to show replies.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "client/connection/connection.h"
#include "client/text/output.h"
#include "common/tls/tls_context.h"

namespace ringhold::client {

// All Ringhold programs use these exit codes.
inline constexpr int kExitOk = 0;
inline constexpr int kExitFailed = 1;  // An error reply or a lost connection.
inline constexpr int kExitUsage = 2;

struct Session {
  Result<std::unique_ptr<Connection>> connect() const { return Connection::open(tls, connection); }

  TlsContextPtr tls;
  ConnectionOptions connection;
  OutputStyle output;
  bool colours_on_stderr = false;
  bool stops_at_error = false;  // True if -e was given.
  std::string certs_folder;     // The folder of the CA certificate, which access_advice() mentions.
};

// Returns a copy of the session whose connections stop waiting once interrupted() is set.
Session with_interrupt(Session session);

// How many times a mode repeats, and the pause between repetitions. 0 selects the mode's default.
struct Repetition {
  std::uint32_t count = 0;
  std::chrono::milliseconds interval{0};

  std::chrono::milliseconds interval_or(std::chrono::milliseconds usual) const {
    return interval.count() > 0 ? interval : usual;
  }
};

// Prints "ringhold: <why>" to stderr, and returns kExitFailed.
int report(const Error& why);

// If `error` says that the connection lacks a certificate, a login or the role admin, returns advice on which
// options to use. Otherwise returns an empty string.
std::string access_advice(const Session& session, std::string_view error);
// Removes the server's general advice from the end of an error, because access_advice() gives better advice
// that names the certificate files.
std::string without_server_advice(std::string_view error);
// Like report(), but appends the result of access_advice().
int report(const Session& session, const Error& why);

}  // namespace ringhold::client
