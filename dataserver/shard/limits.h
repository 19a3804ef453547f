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

}  // namespace ringhold::limits
