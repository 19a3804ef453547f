// Limits that only a shard's own code uses. The others are in common/base/limits.h.
#pragma once

#include "common/base/limits.h"

namespace ringhold::limits {

// The size of the applied entries that stay in memory, so that a follower or a backup that is slightly behind
// causes no disk read. The log on disk is never shorter than this.
inline constinit Knob log_memory_bytes = 32 * kMiB;

// How long migrating slots wait for all listed replicas of a new shard to become voters, which takes about a
// second. After this time, a majority is enough.
inline constexpr auto kVotersTimeout = std::chrono::seconds(3);

// How long a cache waits before it follows a clock that has gone back, unless the step undoes a jump ahead.
// Following the clock visits all keys, which is too expensive for a clock that is only briefly behind.
inline constexpr auto kClockBehindTimeout = std::chrono::seconds(10);

// After its clock has jumped ahead, a cache remembers which expiry times were set before the jump
// (EarlierDeadlines), in case the jump is undone. These are the limits on how long it does so, and on the
// number of records (about 8 MB). Both are limited, because most jumps are never undone.
inline constexpr auto kEarlierDeadlinesTime = std::chrono::hours(24);
inline constexpr std::size_t kEarlierDeadlinesMax = 200'000;

// After a slot migration or a restore, a cache writes a backup before its interval has passed. The next early
// backup waits for kEarlyBackupRestFactor times the duration of that backup. It waits at least for
// kEarlyBackupPause, or for kFailedBackupPause if the backup has failed.
inline constexpr int kEarlyBackupRestFactor = 9;
inline constexpr auto kEarlyBackupPause = std::chrono::seconds(1);
inline constexpr auto kFailedBackupPause = std::chrono::seconds(5);
// A backup replaces the journal when the journal is this much larger than twice the memory of the keys.
inline constexpr std::uint64_t kJournalSlackBytes = 64 * kMiB;
// A backup copies all keys that are arriving from other shards within one event-loop turn, so their size must
// be limited. Above kArrivingBytesToWaitFor, an automatic backup waits until the keys have arrived. Above
// kArrivingBytesInBackupMax, a backup drops them, and their migration starts again.
inline constexpr std::uint64_t kArrivingBytesToWaitFor = 64 * kMiB;
inline constexpr std::uint64_t kArrivingBytesInBackupMax = kGiB;

// Compaction works for kCompactionTimePerTurn, and then pauses for kCompactionPauseFactor times as long.
// Together with jemalloc's thread, which returns the pages, it uses less than a tenth of a core.
inline constexpr auto kCompactionTimePerTurn = std::chrono::milliseconds(1);
inline constexpr int kCompactionPauseFactor = 16;

// The number of keys that each call of Store::age_slice visits. At this rate, a sweep over a billion keys
// takes two days, which is half of the time that a sweep may take.
inline constexpr std::size_t kAgeSliceKeys = 512;

}  // namespace ringhold::limits
