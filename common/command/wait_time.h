// For how long a command waits that does (kBlocking), by what its client says.
#pragma once

#include <chrono>
#include <cstdint>
#include <span>
#include <string_view>

#include "common/base/result.h"
#include "common/command/command_table.h"

namespace ringhold {

// Whether its reply says that there is nothing for it.
inline bool is_nothing(std::string_view reply) {
  return reply == "*-1\r\n" || reply == "$-1\r\n" || reply == "_\r\n";
}

// 0: for ever. Errors are complete replies in Redis's words.
Result<std::chrono::milliseconds> wait_time(const CommandRow& row, std::span<const std::string_view> args);
// In seconds, perhaps with a fraction.
Result<std::chrono::milliseconds> parse_wait_time(std::string_view text);
Result<std::chrono::milliseconds> parse_wait_ms(std::string_view text);

struct WantedCopies {
  std::uint64_t followers = 0;
  bool needs_log = false;  // numlocal of WAITAOF
};
// What WAIT or WAITAOF asks for, if all its arguments are right.
Result<WantedCopies> copies_wanted(const CommandRow& row, std::span<const std::string_view> args);

// Whether one that may wait (kMayBlock) is to: its options are valid, and BLOCK is among them.
bool asks_to_wait(std::span<const std::string_view> args);

// The error of a WAITAOF that asks for a local copy on a cache.
inline constexpr std::string_view kNoLogToWaitFor =
    "ERR WAITAOF cannot be used when numlocal is set but appendonly is disabled.";

}  // namespace ringhold
