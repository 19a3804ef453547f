// SocketTickets: carries a page's login from an ordinary request to the handshake of its WebSocket. Browsers
// may leave both the password and Sec-Fetch-Site out of a handshake, and a script cannot add them.
//
// One per proxy, shared by its loops; thread-safe.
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
    std::string key_hash;       // PeerInfo::key_hash
    std::string authorization;  // the header's value; empty without a password
    bool operator==(const Login&) const = default;
  };

  std::string issue(const Login& login, Rng& rng, MonoTime now);
  // Returns the login's authorization, once. Nullopt if the ticket is unknown, has expired, or was issued to
  // another certificate.
  std::optional<std::string> redeem(std::string_view ticket, std::string_view key_hash, MonoTime now);
  // Whether the ticket stands for a password. Also works for the ticket of another proxy.
  static bool has_password(std::string_view ticket) { return ticket.starts_with(kPasswordMark); }

 private:
  static constexpr std::string_view kPasswordMark = "p";
  struct Entry {
    std::string hash;  // so that the duration of a search reveals nothing about a ticket
    Login login;
    MonoTime expires_at;
  };
  void drop_expired(MonoTime now);

  std::mutex mutex_;
  std::vector<Entry> entries_;  // oldest first
};

}  // namespace ringhold
