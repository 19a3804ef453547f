// The limits of RecentTakes, with the reasons for their values. This memory is outside --max-memory.
#pragma once

#include <cstddef>

#include "common/base/limits.h"

namespace ringhold::limits {

// There is one take for each connection that has received an element. Each take needs about 250 bytes.
inline constexpr std::size_t kRecentTakesMax = 65'536;
// This limit applies separately to the replies that a cache keeps, and to the elements that were put back. A
// reply is needed only while it is crossing its link, so the oldest replies are dropped first.
inline constexpr std::size_t kRecentTakeBytesMax = 8 * kMiB;
// A put-back has to rewrite the earlier elements that it is inserted behind. This allows about 1,000 small
// elements.
inline constexpr std::size_t kEarlierElementsBytesMax = 64 * kKiB;

}  // namespace ringhold::limits
