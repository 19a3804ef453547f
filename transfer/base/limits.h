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

// --- Connections ---
// A proxy answers within its deadline, or says that the shard is busy, for up to 30 s. All that is sent may
// be sent again, so a connection that is silent for this long is made anew.
inline constexpr auto kReplySilenceMax = std::chrono::seconds(8);
// A command gives up when a shard has not answered for so long: many failovers, or one restart of a large
// server.
inline constexpr auto kShardPatience = std::chrono::seconds(60);
inline constexpr auto kTransferRetryPause = std::chrono::milliseconds(100);
// Shards that are asked at the same time.
inline constexpr std::size_t kShardsAtOnce = 16;

// --- Loads ---
// A step holds up its shard for about a millisecond. Those of a merge are smaller, since clients wait.
inline constinit Knob kStepBytes = 256 * kKiB;
inline constexpr std::size_t kMergeStepShare = 8;
// A larger step travels as several arguments, since servers and proxies limit the size of each.
inline constexpr std::size_t kStepPieceBytes = kMiB;
// Steps that are not acknowledged yet: for one shard, and for all.
inline constinit Knob kStepWindowBytes = 4 * kMiB;
inline constexpr std::size_t kStepWindowsBytes = 48 * kMiB;
// A shard's memory may be full only until it has freed what was cleared.
inline constexpr auto kLoadMemoryPatience = std::chrono::seconds(5);
// A load begins again so often by itself when a cache has restarted.
inline constexpr int kLoadAttempts = 3;
// Keys that do not fit are named up to this number, and remembered up to the second.
inline constexpr std::size_t kMisfitsNamedMax = 1000;
inline constexpr std::size_t kMisfitsKeptMax = 1'000'000;

// --- Archives ---
// An archiver acknowledges and fetches each log this often, and uploads all logs that often.
inline constexpr auto kArchivePullInterval = std::chrono::seconds(1);
inline constexpr auto kArchiveUploadInterval = std::chrono::seconds(5);
// Once nothing has changed for the first time, uploads only show that the archiver lives. Their pause is a
// quarter of the idle time, up to the second.
inline constexpr auto kArchiveIdleTime = std::chrono::minutes(1);
inline constexpr auto kArchiveIdlePauseMax = std::chrono::minutes(5);
// The pause after a failed write doubles up to this: a refused key does not become right by repeating it.
inline constexpr auto kStoreRetryPauseMax = std::chrono::seconds(10);
// The default of --give-up-after. It outlasts the restart of a proxy or of a storage service.
inline constexpr auto kFollowFailureTime = std::chrono::minutes(5);
// Snapshots that are copied at the same time, and log that waits in memory for its upload, of all shards.
inline constexpr std::size_t kSnapshotsAtOnce = 8;
inline constexpr std::size_t kLogBuffersBytes = 64 * kMiB;
// An index is written anew with each upload; beyond this size another volume begins.
inline constinit Knob kIndexBytes = 256 * kKiB;
// Flushes within this time count as one: its parts on several shards, and their retries.
inline constexpr auto kSameFlushTime = std::chrono::seconds(10);
// Retention spares what is younger: a restore may be reading it, or an archiver be about to name it.
inline constexpr auto kRetentionGrace = std::chrono::hours(24);
// An object of an archive is in memory as a whole, and one request stores it.
inline constinit Knob kObjectBytes = 8 * kMiB;
// ... and is never larger than this, with its last entry and its frame.
inline constexpr std::size_t kObjectBytesMax = 16 * kMiB;
// A day of log has 17,280 objects for each shard. Those up to this size are fetched so many at a time, which
// takes 8 s at 30 ms a request; the next ones wait in a queue of twice that length.
inline constexpr std::size_t kSmallObjectBytes = 128 * kKiB;
inline constexpr std::uint32_t kSmallObjectsAtOnce = 64;
// A restore reads a log several times, so small objects stay in memory up to this size.
inline constexpr std::size_t kSmallObjectsKeptBytes = 48 * kMiB;

}  // namespace ringhold::limits
