// The limits of ringhold-transfer, with the reasons for their values. The servers' limits are in
// common/base/limits.h.
#pragma once

#include <chrono>
#include <cstddef>

#include "common/base/limits.h"

namespace ringhold::limits {

// --- Tasks ---
// The address space that is reserved for a task's stack. Only the used part takes memory. The stack must be
// large enough to run Lua.
inline constexpr std::size_t kTaskStackBytes = kScriptStackBytes;
// A CPU-bound task yields to other tasks at this interval.
inline constexpr auto kTaskSliceTime = std::chrono::milliseconds(5);

// --- Records ---
// A value larger than about this size is split into several records, so that loading it never blocks a shard
// for long.
inline constinit Knob record_bytes = 128 * kKiB;

// --- Connections ---
// A connection that is silent for this long is reopened. A proxy either answers within its deadline or
// reports that the shard is busy, for up to 30 s. Reconnecting is safe, because every command that is sent
// may be repeated.
inline constexpr auto kReplySilenceMax = std::chrono::seconds(8);
// A command gives up when a shard has not answered for this long. The time covers many failovers, or one
// restart of a large server.
inline constexpr auto kShardTimeout = std::chrono::seconds(60);
inline constexpr auto kTransferRetryPause = std::chrono::milliseconds(100);
// The number of shards that are queried concurrently.
inline constexpr std::size_t kShardsAtOnce = 16;

// --- Loads: a restore or import sends its keys to each shard in numbered batches, called steps ---
// The target size of a step, which is one batch of keys for a shard. A step of this size blocks its shard for
// about a millisecond.
inline constinit Knob step_bytes = 256 * kKiB;
// With --merge, the batches of keys are smaller by this factor, because the shard serves clients meanwhile.
inline constexpr std::size_t kMergeStepDivisor = 8;
// A batch of keys that is larger than this is split into several arguments, because servers and proxies limit
// the size of an argument.
inline constexpr std::size_t kStepPieceBytes = kMiB;
// The maximum size of the batches of keys that one shard has not acknowledged yet.
inline constinit Knob step_window_bytes = 4 * kMiB;
// The maximum size of the unacknowledged batches of keys for all shards together.
inline constexpr std::size_t kStepWindowTotalBytes = 48 * kMiB;
// How long a restore or import retries after an OOM error. The shard may still be freeing the keys that it
// has just deleted for the job.
inline constexpr auto kLoadMemoryTimeout = std::chrono::seconds(5);
// The maximum number of attempts at a restore or import. It starts over automatically when a cache has
// restarted.
inline constexpr int kLoadAttempts = 3;
// Clocks that differ by no more than this count as equal, so that expiry times are copied exactly.
// Synchronised clocks differ by much less.
inline constexpr auto kClockTolerance = std::chrono::milliseconds(2000);
// A load is refused if a shard's clock is further ahead than this, and keys would be lost by that. Reading a
// backup may take as long, and the wrong clock may be that of the operator's machine.
inline constexpr auto kClockLeadMax = std::chrono::milliseconds(60'000);
// The size at which the store in which a source's keys are measured is emptied.
inline constexpr std::size_t kScratchStoreBytes = 48 * kMiB;
// The maximum number of incompatible keys that a report lists by name.
inline constexpr std::size_t kIncompatibleKeysNamedMax = 1000;
// The maximum number of incompatible keys that are remembered, so that a restore or import can skip them.
inline constexpr std::size_t kIncompatibleKeysKeptMax = 1'000'000;

// --- Archives ---
// The interval at which an archiver acknowledges and fetches each shard's log.
inline constexpr auto kArchivePullInterval = std::chrono::seconds(1);
// The interval at which an archiver uploads the fetched logs of all shards.
inline constexpr auto kArchiveUploadInterval = std::chrono::seconds(5);
// An archiver counts as idle when no data has changed for this long. From then on, uploads only show that the
// archiver is alive.
inline constexpr auto kArchiveIdleTime = std::chrono::minutes(1);
// An idle archiver pauses between uploads for a quarter of the time that it has been idle, up to this
// maximum.
inline constexpr auto kArchiveIdlePauseMax = std::chrono::minutes(5);
// The pause after a failed write to the store doubles up to this maximum. Quick retries do not help against
// an error such as a rejected access key.
inline constexpr auto kStoreRetryPauseMax = std::chrono::seconds(10);
// The default of --give-up-after. It is longer than the restart of a proxy or of a storage service.
inline constexpr auto kDefaultGiveUpTime = std::chrono::minutes(5);
// The number of snapshots that are copied concurrently.
inline constexpr std::size_t kSnapshotsAtOnce = 8;
// The maximum size of the log entries that wait in memory for their upload, summed over all shards.
inline constexpr std::size_t kLogBuffersBytes = 64 * kMiB;
// The archiver begins a new folder with a new index when the index exceeds this size, because every upload
// rewrites the whole index.
inline constinit Knob index_bytes = 256 * kKiB;
// Flushes within this period count as one flush. They are the same command on several shards, or its retries.
inline constexpr auto kSameFlushTime = std::chrono::seconds(10);
// Retention does not delete objects younger than this. A restore may be reading them, or an archiver may be
// about to add them to an index.
inline constexpr auto kRetentionGrace = std::chrono::hours(24);
// The target size of an archive object. An object is held in memory as a whole, and is stored with one
// request.
inline constinit Knob object_bytes = 8 * kMiB;
// The maximum size of an archive object, including its last entry and its frame.
inline constexpr std::size_t kObjectBytesMax = 16 * kMiB;
// Objects up to this size count as small, and are prefetched.
inline constexpr std::size_t kSmallObjectBytes = 128 * kKiB;
// The number of small objects that are fetched concurrently. One day of log has 17,280 objects for each
// shard, which then take 8 s at 30 ms per request. The prefetch queue is twice this long.
inline constexpr std::uint32_t kSmallObjectsAtOnce = 64;
// The size of the in-memory cache of small objects. The cache helps because a restore reads a log several
// times.
inline constexpr std::size_t kSmallObjectCacheBytes = 48 * kMiB;

}  // namespace ringhold::limits
