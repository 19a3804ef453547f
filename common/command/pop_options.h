// Parses the commands that pop or move elements from one of several lists or sorted sets. This covers
// blocking commands (BLPOP, BLMOVE, BZMPOP) and non-blocking commands (LMOVE, LMPOP).
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "common/command/effects.h"

namespace ringhold {

struct PopOptions {
  std::span<const std::string_view> keys;  // The keys that the command pops from.
  // True for LEFT or MIN. `from_front` and `to_front` are set only if the arguments name an end.
  bool from_front = false;
  bool to_front = true;
  std::int64_t count = 1;
};

// Parses the command. It also validates the timeout, but does not return it. Use wait_time() to get the
// timeout.
Result<PopOptions> parse_pop(const CommandRow& row, std::span<const std::string_view> args);

// Refines the default effects of the commands that parse_pop() parses. See CommandRow::effects.
void effects_of_pop(const CommandRow& row, std::span<const std::string_view> args, Effects& effects);
// Refines the default effects of LPOP, SPOP and other commands whose arguments are `key [count]`.
void effects_of_counted_pop(const CommandRow& row, std::span<const std::string_view> args, Effects& effects);

}  // namespace ringhold
