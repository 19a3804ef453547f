// The kinds of subscriptions.
#pragma once

#include <compare>
#include <string>

namespace ringhold {

// The values are used in messages between servers.
enum class ChannelKind : char {
  kChannel = 'c',  // SUBSCRIBE
  kPattern = 'p',  // PSUBSCRIBE
  kShard = 's',    // SSUBSCRIBE
  // Feeds: every leader makes their messages itself.
  kPrefix = 'b',   // CLIENT TRACKING with BCAST
  kMonitor = 'm',  // MONITOR
};

inline bool is_feed(ChannelKind kind) {
  return kind == ChannelKind::kPrefix || kind == ChannelKind::kMonitor;
}

struct ChannelName {
  ChannelKind kind = ChannelKind::kChannel;
  std::string text;
  // NOLINTNEXTLINE(modernize-use-nullptr): a false alarm of clang-tidy 14 on defaulted <=>
  auto operator<=>(const ChannelName&) const = default;
};

}  // namespace ringhold
