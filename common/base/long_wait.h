// LongWait: something that has waited for limits::kLongWait or more, as operators are shown it.
// docs/waits.md lists the names.
#pragma once

#include <chrono>
#include <cstddef>
#include <string>

namespace ringhold {

struct LongWait {
  std::string name;
  std::chrono::milliseconds waited{0};
  std::string reason;
  bool operator==(const LongWait&) const = default;
};

namespace limits {

// A command's deadline by default: what waits this long is felt by clients.
inline constexpr auto kLongWait = std::chrono::seconds(2);
// A process has one wait per name, so this is more than there are names. Both bound the size of a Pong.
inline constexpr std::size_t kLongWaitsMax = 64;
inline constexpr std::size_t kWaitReasonBytesMax = 300;
// The least time between two log lines that say that a wait of one name has become long.
inline constexpr auto kWaitLogInterval = std::chrono::seconds(10);

}  // namespace limits

}  // namespace ringhold
