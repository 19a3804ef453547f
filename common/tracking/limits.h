// Limits of client-side caching and MONITOR.
#pragma once

#include "common/base/limits.h"

namespace ringhold::limits {

// The size of each tracking table, which is enough for about 350,000 short keys. Beyond it, the oldest
// entries are invalidated.
inline constinit Knob tracking_table_bytes_max = 64 * kMiB;
// The maximum number of BCAST prefixes. Each prefix is a subscription that every leader holds and compares
// with every changed key.
inline constexpr std::size_t kTrackingPrefixesMax = 1000;
// A link to a proxy that has this many unsent bytes gets no more BCAST invalidations or MONITOR lines. If the
// names of the keys that change in one event-loop turn exceed this size, all keys are invalidated instead.
inline constexpr std::size_t kFeedBytesMax = 8 * kMiB;
inline constexpr std::size_t kMonitorLineBytesMax = kKiB;

}  // namespace ringhold::limits
