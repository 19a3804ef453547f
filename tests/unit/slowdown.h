// Under an emulator, limits of real time are multiplied by RINGHOLD_TEST_SLOWDOWN.
#pragma once

#include <cstdint>
#include <cstdlib>

#include "common/base/text.h"

namespace ringhold::testing {

inline std::int64_t slowdown() {
  const char* factor = std::getenv("RINGHOLD_TEST_SLOWDOWN");
  return factor == nullptr ? 1 : parse_int64(factor).value_or(1);
}

}  // namespace ringhold::testing
