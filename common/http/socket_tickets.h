// SocketTickets: carries a page's login from an ordinary request to the handshake of its WebSocket. Browsers
// may leave both the password and Sec-Fetch-Site out of a handshake, and a script cannot add them.
//
// A proxy has one instance, which all its event loops share. The class is thread-safe.
#pragma once

#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/reactor/clock.h"

namespace ringhold {

class SocketTickets {
 public:
  struct Login {
    std::string key_hash;       // The hash of the client certificate's public key (PeerInfo::key_hash).
    std::string authorization;  // The value of the Authorization header, or empty if no password was given.
    bool operator==(const Login&) const = default;
  };

  // Returns a new single-use ticket for the login.
  std::string issue(const Login& login, Rng& rng, MonoTime now);
  // Returns the authorization of the ticket's login, and invalidates the ticket. Returns nullopt if the
  // ticket is unknown, has expired, or was issued to another certificate.
  std::optional<std::string> redeem(std::string_view ticket, std::string_view key_hash, MonoTime now);
  // Returns true if the ticket was issued for a login with a password. This also works for another proxy's
  // ticket.
  static bool has_password(std::string_view ticket) { return ticket.starts_with(kPasswordMark); }

 private:
  static constexpr std::string_view kPasswordMark = "p";
  struct Entry {
    // The ticket's hash. Comparing hashes keeps the duration of a search from revealing a ticket.
    std::string hash;
    Login login;
    MonoTime expires_at;
  };
  void drop_expired(MonoTime now);

  std::mutex mutex_;
  std::vector<Entry> entries_;  // Oldest first.
};

}  // namespace ringhold
