// LongWait: an operation that has been waiting for at least limits::kLongWait, in the form in which operators
// see it. docs/waits.md lists the names.
#pragma once

#include <chrono>
#include <cstddef>
#include <string>

namespace ringhold {

struct LongWait {
  std::string name;
  // How long the operation has been waiting.
  std::chrono::milliseconds waited{0};
  std::string reason;
  bool operator==(const LongWait&) const = default;
};

namespace limits {

// The duration from which a wait is reported. It equals the default timeout of a command, so clients notice
// any wait that lasts this long.
inline constexpr auto kLongWait = std::chrono::seconds(2);
// These two limits bound the size of a Pong, the reply to a server's health check. A process reports one wait
// for each name, and there are fewer names than kLongWaitsMax.
inline constexpr std::size_t kLongWaitsMax = 64;
inline constexpr std::size_t kWaitReasonBytesMax = 300;
// The minimum time between two log lines about long waits with the same name.
inline constexpr auto kWaitLogInterval = std::chrono::seconds(10);

}  // namespace limits

}  // namespace ringhold
