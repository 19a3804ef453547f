// The kinds of subscriptions.
#pragma once

#include <compare>
#include <string>
#include <string_view>

#include "common/base/database.h"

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

// Whether the channel carries keyspace notifications.
inline bool is_about_keys(std::string_view channel) {
  return channel.starts_with("__keyspace@") || channel.starts_with("__keyevent@");
}

struct ChannelName {
  ChannelKind kind = ChannelKind::kChannel;
  Database home;  // Tenant::home of the tenant that it belongs to, else 0. It has the channel's slot
  std::string text;
  auto operator<=>(const ChannelName&) const = default;
};

}  // namespace ringhold
