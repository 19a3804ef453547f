// Limits that only a shard's own code uses. The others are in common/base/limits.h.
#pragma once

#include "common/base/limits.h"

namespace ringhold::limits {

// Applied entries that stay in memory, so that a follower or an archiver that is a little behind costs no
// read from the disk. The log on the disk is never shorter than that.
inline constinit Knob kLogMemoryBytes = 32 * kMiB;

// How long slots wait for all listed replicas of a new shard, which need about a second to become voters.
// After that, a majority is enough.
inline constexpr auto kVotersPatience = std::chrono::seconds(3);

// How long a cache waits before it follows a clock that has gone back, unless that undoes a jump. If it
// followed a clock that is behind for a moment, keys would expire when that is corrected.
inline constexpr auto kClockBehindPatience = std::chrono::seconds(10);

// Of each Store::age_slice: a round over a billion keys takes two of the four days that it has.
inline constexpr std::size_t kAgeSliceKeys = 512;

}  // namespace ringhold::limits
