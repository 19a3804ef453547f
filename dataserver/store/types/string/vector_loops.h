// The inner loops of BITCOUNT and of HyperLogLogs, in portable code and with AVX2. They use integers only, so
// all processors get the same results.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

#include "dataserver/store/types/string/hyperloglog.h"

namespace ringhold {

struct VectorLoops {
  using Histogram = std::array<unsigned, 64>;

  std::uint64_t (*count_ones)(std::string_view bytes);
  // Raises `registers` to those in `packed`, which has six bits for each.
  void (*merge_registers)(const char* packed, hyperloglog::Registers& registers);
  // How many registers have each value. Precondition: all are below 64.
  Histogram (*histogram)(const hyperloglog::Registers& registers);
};

const VectorLoops& portable_loops();
// The fastest that this processor can run.
const VectorLoops& fastest_loops();

}  // namespace ringhold
