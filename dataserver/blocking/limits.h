// The limits of RecentTakes, with the reasons for their values. This memory is outside --max-memory.
#pragma once

#include <cstddef>

#include "common/base/limits.h"

namespace ringhold::limits {

// One for each connection that has had an element. Each takes about 250 bytes.
inline constexpr std::size_t kRecentTakesMax = 65'536;
// For the replies that a cache keeps, and again for the elements that were put back. A reply is needed only
// while it crosses its link, so the oldest ones make room.
inline constexpr std::size_t kRecentTakeBytesMax = 8 * kMiB;
// A put-back rewrites the earlier elements that it goes behind: about 1,000 small ones.
inline constexpr std::size_t kEarlierElementsBytesMax = 64 * kKiB;

}  // namespace ringhold::limits
