// The limits of ringhold-transfer, with the reasons for their values. Those of servers: common/base/limits.h.
#pragma once

#include <chrono>
#include <cstddef>

#include "common/base/limits.h"

namespace ringhold::limits {

// --- Tasks ---
// Address space for a task's stack; only what it uses takes memory. Lua may run on it.
inline constexpr std::size_t kTaskStackBytes = kScriptStackBytes;
// A task that computes lets others run this often.
inline constexpr auto kTaskSliceTime = std::chrono::milliseconds(5);

// --- Records ---
// A value comes in parts from about this size on, so that no step of a load holds up a shard.
inline constinit Knob kRecordBytes = 128 * kKiB;

// --- Archives ---
// An object of an archive is in memory as a whole, and one request stores it.
inline constinit Knob kObjectBytes = 8 * kMiB;
// ... and is never larger than this, with its last entry and its frame.
inline constexpr std::size_t kObjectBytesMax = 16 * kMiB;

}  // namespace ringhold::limits
