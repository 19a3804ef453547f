// math.random and math.randomseed as Redis has them: the same numbers behind the same seed on every machine.
#pragma once

#include <cstdint>

#include "dataserver/lua/lua_api.h"
#include "dataserver/lua/step_budget.h"

namespace ringhold::lua {

// The generator of POSIX's lrand48().
class RandomNumbers {
 public:
  // Only the lowest 48 bits of `state` count.
  explicit RandomNumbers(std::uint64_t state = 0) : state_(state) {}

  void seed(std::int32_t seed) {
    state_ = static_cast<std::uint64_t>(static_cast<std::uint32_t>(seed)) << 16U | kLow;
  }
  // From 0 up to, but without, 2^31.
  std::uint32_t next() {
    state_ = (state_ * 0x5DEECE66DU + 0xBU) & kMask;
    return static_cast<std::uint32_t>(state_ >> 17U);
  }

 private:
  static constexpr std::uint64_t kMask = (std::uint64_t{1} << 48U) - 1;
  static constexpr std::uint64_t kLow = 0x330E;
  std::uint64_t state_;
};

// Replaces both functions in the global table `math`. `numbers` and `budget` outlive the state.
void replace_random(lua_State* lua, RandomNumbers& numbers, StepBudget& budget);

}  // namespace ringhold::lua
