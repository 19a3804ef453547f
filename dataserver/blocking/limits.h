// The limits of RecentTakes, with the reasons for their values. Its memory does not count towards
// --max-memory.
#pragma once

#include <cstddef>

#include "common/base/limits.h"

namespace ringhold::limits {

// The maximum number of remembered pops. There is one for each connection that has received an element, and
// each needs about 250 bytes.
inline constexpr std::size_t kRecentTakesMax = 65'536;
// The maximum total size of the replies to pops that a cache stores for retries. A reply is needed only while
// it is crossing its link, so the oldest replies are dropped first. The remembered elements that were put
// back have a separate limit of the same size.
inline constexpr std::size_t kRecentTakeBytesMax = 8 * kMiB;
// To put popped elements back at their original position, a shard has to rewrite the elements in front of
// that position. It rewrites at most this many bytes, which is about 1,000 small elements.
inline constexpr std::size_t kEarlierElementsBytesMax = 64 * kKiB;

}  // namespace ringhold::limits
