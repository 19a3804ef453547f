// Limits that only a shard's own code uses. The others are in common/base/limits.h.
#pragma once

#include "common/base/limits.h"

namespace ringhold::limits {

// Applied entries that stay in memory, so that a follower or an archiver that is a little behind costs no
// read from the disk. The log on the disk is never shorter than that.
inline constinit Knob kLogMemoryBytes = 32 * kMiB;

}  // namespace ringhold::limits
