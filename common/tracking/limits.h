// Limits of client-side caching and MONITOR.
#pragma once

#include "common/base/limits.h"

namespace ringhold::limits {

// Of each table, for about 350,000 short keys. Beyond it, the oldest entries are invalidated.
inline constinit Knob kTrackingTableBytesMax = 64 * kMiB;
// Each is a request that every leader holds, and compares with every changed key.
inline constexpr std::size_t kTrackingPrefixesMax = 1000;
// A link with this much unsent gets no more broadcasts and lines of MONITOR. A turn that changes more names
// than this broadcasts that everything is invalid.
inline constexpr std::size_t kFeedBytesMax = 8 * kMiB;
inline constexpr std::size_t kMonitorLineBytesMax = kKiB;

}  // namespace ringhold::limits
