// The sizes of a shard's largest slots. They are sent in pongs, and used to predict memory use after a
// resize.
#pragma once

#include <cstddef>
#include <cstdint>

namespace ringhold {

// A shard reports at most this many slots, which keeps pongs short. Its other slots are assumed to be equal
// in size.
inline constexpr std::size_t kLargeSlotsMax = 16;
// A smaller slot is not reported, because it makes no difference to a shard's memory.
inline constexpr std::uint64_t kLargeSlotBytesMin = std::uint64_t{64} * 1024;

struct SlotSize {
  std::uint16_t slot = 0;  // A slot of database 0.
  std::uint64_t keys = 0;
  std::uint64_t bytes = 0;
  bool operator==(const SlotSize&) const = default;
};

}  // namespace ringhold
