// The arguments of the commands that take elements out of one of several lists or sorted sets, or move them,
// whether they wait (BLPOP, BLMOVE, BZMPOP) or not (LMOVE, LMPOP).
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "common/command/effects.h"

namespace ringhold {

struct PopOptions {
  std::span<const std::string_view> keys;  // that it takes from
  // LEFT or MIN. These two are set only where the arguments name an end.
  bool from_front = false;
  bool to_front = true;
  std::int64_t count = 1;
};

// Checks the time-out, too, which wait_time() returns.
Result<PopOptions> parse_pop(const CommandRow& row, std::span<const std::string_view> args);

void pop_effects(const CommandRow& row, std::span<const std::string_view> args, Effects& effects);
// For LPOP and SPOP: key [count].
void counted_pop_effects(const CommandRow& row, std::span<const std::string_view> args, Effects& effects);

}  // namespace ringhold
