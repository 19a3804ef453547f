// The limits of RecentTakes, with the reasons for their values. Its memory does not count towards
// --max-memory.
#pragma once

#include <cstddef>

#include "common/base/limits.h"

namespace ringhold::limits {

// The maximum number of remembered pops. There is one for each connection that has received an element, and
// each needs about 250 bytes.
inline constexpr std::size_t kRecentTakesMax = 65'536;
// This limit applies separately to the replies that a cache keeps, and to the elements that were put back. A
// reply is needed only while it is crossing its link, so the oldest replies are dropped first.
inline constexpr std::size_t kRecentTakeBytesMax = 8 * kMiB;
// To return popped elements to their original position, the elements in front of them have to be rewritten.
// This limit on the size of those elements allows about 1,000 small ones.
inline constexpr std::size_t kEarlierElementsBytesMax = 64 * kKiB;

}  // namespace ringhold::limits
