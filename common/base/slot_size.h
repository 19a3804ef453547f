// The largest slots of a shard. They travel in pongs, for the forecast of memory.
#pragma once

#include <cstddef>
#include <cstdint>

namespace ringhold {

// A shard reports at most this many, which keeps pongs short. Its other slots count as equal.
inline constexpr std::size_t kLargeSlotsMax = 16;
// A smaller slot does not matter to any shard's memory.
inline constexpr std::uint64_t kLargeSlotBytesMin = std::uint64_t{64} * 1024;

struct SlotSize {
  std::uint16_t slot = 0;  // of database 0
  std::uint64_t keys = 0;
  std::uint64_t bytes = 0;
  bool operator==(const SlotSize&) const = default;
};

}  // namespace ringhold
