#include "common/http/socket_tickets.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/limits.h"
#include "common/base/sha256.h"

namespace ringhold {

std::string SocketTickets::issue(const Login& login, Rng& rng, MonoTime now) {
  std::string ticket = fmt::format("{}{:016x}{:016x}", login.authorization.empty() ? "" : kPasswordMark,
                                   rng.next(), rng.next());
  const std::scoped_lock lock(mutex_);
  drop_expired(now);
  if (std::cmp_equal(std::ranges::count(entries_, login, &Entry::login), limits::kSocketTicketsPerLoginMax))
    entries_.erase(std::ranges::find(entries_, login, &Entry::login));
  if (entries_.size() == limits::kSocketTicketsMax) entries_.erase(entries_.begin());
  entries_.push_back({sha256_hex(ticket), login, now + limits::kSocketTicketLifetime});
  return ticket;
}

std::optional<std::string> SocketTickets::redeem(std::string_view ticket, std::string_view key_hash,
                                                 MonoTime now) {
  const std::string hash = sha256_hex(ticket);
  const std::scoped_lock lock(mutex_);
  drop_expired(now);
  const auto found = std::ranges::find(entries_, hash, &Entry::hash);
  if (found == entries_.end() || found->login.key_hash != key_hash) return std::nullopt;
  std::string authorization = std::move(found->login.authorization);
  entries_.erase(found);
  return authorization;
}

void SocketTickets::drop_expired(MonoTime now) {
  std::erase_if(entries_, [now](const Entry& entry) { return entry.expires_at <= now; });
}

}  // namespace ringhold
