// What all ways of running the client share: where to connect, and how to show what comes back.
#pragma once

#include <string>
#include <string_view>

#include "client/connection/connection.h"
#include "client/text/output.h"
#include "common/tls/tls_context.h"

namespace ringhold::client {

// Exit codes, as all of Ringhold's programs have them.
inline constexpr int kExitOk = 0;
inline constexpr int kExitFailed = 1;  // an error reply, a lost connection
inline constexpr int kExitUsage = 2;

struct Session {
  TlsContextPtr tls;
  ConnectionOptions connection;
  OutputStyle output;
  bool colours_on_stderr = false;
  bool stops_at_error = false;  // -e
  std::string certs_folder;     // that of the CA's certificate, for advice
};

// How often a mode asks, and the pause between two times. 0: the mode's default.
struct Repetition {
  std::uint32_t count = 0;
  std::chrono::milliseconds interval{0};

  std::chrono::milliseconds interval_or(std::chrono::milliseconds usual) const {
    return interval.count() > 0 ? interval : usual;
  }
};

// One line on stderr: "ringhold: <why>". Returns kExitFailed.
int report(const Error& why);

// Which options to type if `error` says that the connection lacks a certificate, a login or the role admin.
// Otherwise it is empty.
std::string access_advice(const Session& session, std::string_view error);
// Removes the server's general advice from the end of an error, since access_advice() names the files.
std::string without_server_advice(std::string_view error);
// Like report(), and the line ends with that advice.
int report(const Session& session, const Error& why);

}  // namespace ringhold::client
