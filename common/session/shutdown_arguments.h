// The arguments of the two server commands that sessions carry out themselves: SHUTDOWN and DEBUG SLEEP.
#pragma once

#include <chrono>
#include <functional>
#include <span>
#include <string_view>

#include "common/base/result.h"

namespace ringhold {

// SHUTDOWN [NOSAVE | SAVE] [NOW] [FORCE] [ABORT]. NOW has no effect: nothing waits for lagging replicas.
struct ShutdownOptions {
  bool save = false;
  bool nosave = false;
  bool force = false;
  bool abort = false;
};
// Errors are in Redis's words.
Result<ShutdownOptions> parse_shutdown(std::span<const std::string_view> args);

inline constexpr const char* kNoShutdownToAbort = "ERR No shutdown in progress.";
// Redis's error, followed by the reason.
Error shutdown_refused(std::string_view why);

// A process's part of SHUTDOWN. It calls `done` once: with an error reply if it goes on, or with success
// before it stops, and after an ABORT.
using ShutdownDone = std::function<void(const Result<void>&)>;
using ShutdownHandler = std::function<void(const ShutdownOptions& options, const ShutdownDone& done)>;

// DEBUG SLEEP seconds (a decimal fraction is allowed); at most limits::kDebugSleepMax.
Result<std::chrono::microseconds> parse_sleep(std::span<const std::string_view> args);

}  // namespace ringhold
