// Limits that only a shard's own code uses. The others are in common/base/limits.h.
#pragma once

#include "common/base/limits.h"

namespace ringhold::limits {

// Applied entries that stay in memory, so that a follower or an archiver that is a little behind costs no
// read from the disk. The log on the disk is never shorter than that.
inline constinit Knob log_memory_bytes = 32 * kMiB;

// How long slots wait for all listed replicas of a new shard, which need about a second to become voters.
// After that, a majority is enough.
inline constexpr auto kVotersPatience = std::chrono::seconds(3);

// How long a cache waits before it follows a clock that has gone back, unless that undoes a jump. Following
// visits all keys, which a clock that is behind for a moment is not worth.
inline constexpr auto kClockBehindPatience = std::chrono::seconds(10);

// After its clock has jumped ahead, a cache keeps EarlierDeadlines for so long, and in at most 8 MB. Most
// jumps are never undone.
inline constexpr auto kEarlierDeadlinesTime = std::chrono::hours(24);
inline constexpr std::size_t kEarlierDeadlinesMax = 200'000;

// After a move or a restore, a cache writes a backup ahead of its interval. It then rests for so
// many times the duration of that backup, and at least for the pause.
inline constexpr int kEarlyBackupRestFactor = 9;
inline constexpr auto kEarlyBackupPause = std::chrono::seconds(1);
inline constexpr auto kFailedBackupPause = std::chrono::seconds(5);
// A backup replaces a journal that exceeds twice the memory of the keys by this much.
inline constexpr std::uint64_t kJournalSlackBytes = 64 * kMiB;
// A backup copies the keys that are arriving from other shards within one turn. Above the first size, a
// backup that nobody has asked for waits until they have arrived. Above the second, their move begins again.
inline constexpr std::uint64_t kArrivingBytesToWaitFor = 64 * kMiB;
inline constexpr std::uint64_t kArrivingBytesInBackupMax = kGiB;

// Compaction works for so long, and then pauses so many times as long. Together with jemalloc's thread, which
// returns the pages, that is less than a tenth of a core.
inline constexpr auto kCompactionTimePerTurn = std::chrono::milliseconds(1);
inline constexpr int kCompactionPauseFactor = 16;

// Of each Store::age_slice: a round over a billion keys takes two of the four days that it has.
inline constexpr std::size_t kAgeSliceKeys = 512;

}  // namespace ringhold::limits
