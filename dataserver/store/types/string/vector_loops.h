// The inner loops of BITCOUNT and of HyperLogLogs, in a portable version and an AVX2 version. They use only
// integers, so all CPUs get the same results.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "dataserver/store/types/string/hyperloglog.h"

namespace ringhold {

struct VectorLoops {
  using Histogram = std::array<unsigned, 64>;

  std::uint64_t (*count_ones)(std::string_view bytes);
  // Sets each of `registers` to the maximum of its own value and the six-bit value in `packed`.
  void (*merge_registers)(const char* packed, hyperloglog::Registers& registers);
  // Counts how many registers have each value. Precondition: all values are below 64.
  Histogram (*histogram)(const hyperloglog::Registers& registers);
};

const VectorLoops& portable_loops();
// Returns the fastest version that this CPU can run.
const VectorLoops& fastest_loops();

}  // namespace ringhold
