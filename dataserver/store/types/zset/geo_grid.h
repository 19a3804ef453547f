// Converts between the columns and rows of the geohash grid and their interleaved bits in a score. See geo.h.
#pragma once

#include <cstdint>

#include "dataserver/store/types/zset/geo.h"

namespace ringhold::geo {

inline constexpr int kStepsMax = 26;

struct Span {
  double min;
  double max;
};
inline constexpr Span kLongitudes{-kLongitudeMax, kLongitudeMax};
inline constexpr Span kLatitudes{-kLatitudeMax, kLatitudeMax};
inline constexpr Span kAllLatitudes{-90, 90};

// Moves bit i to bit 2i, which leaves a zero between neighbouring bits.
inline std::uint64_t spread(std::uint64_t bits) {
  bits = (bits | bits << 16U) & 0x0000FFFF0000FFFFU;
  bits = (bits | bits << 8U) & 0x00FF00FF00FF00FFU;
  bits = (bits | bits << 4U) & 0x0F0F0F0F0F0F0F0FU;
  bits = (bits | bits << 2U) & 0x3333333333333333U;
  return (bits | bits << 1U) & 0x5555555555555555U;
}

// The inverse of spread(): moves bit 2i to bit i, and drops the odd bits.
inline std::uint64_t gather(std::uint64_t bits) {
  bits &= 0x5555555555555555U;
  bits = (bits | bits >> 1U) & 0x3333333333333333U;
  bits = (bits | bits >> 2U) & 0x0F0F0F0F0F0F0F0FU;
  bits = (bits | bits >> 4U) & 0x00FF00FF00FF00FFU;
  bits = (bits | bits >> 8U) & 0x0000FFFF0000FFFFU;
  return (bits | bits >> 16U) & 0x00000000FFFFFFFFU;
}

inline std::uint64_t index_in(const Span& span, double degrees, int steps) {
  const double part = (degrees - span.min) / (span.max - span.min);
  return static_cast<std::uint32_t>(part *
                                    static_cast<double>(std::uint64_t{1} << static_cast<unsigned>(steps)));
}

}  // namespace ringhold::geo
