// The limits of imports from a running Redis, with the reasons for their values.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

#include "transfer/base/limits.h"

namespace ringhold::limits {

// --- Spools, which buffer a master's data in memory and on disk (spool.h) ---
// The size of a spool's files on disk.
inline constinit Knob spool_file_bytes = 2 * kMiB;
// The maximum size of one read from a spool.
inline constexpr std::size_t kSpoolReadBytes = 256 * kKiB;
// The memory for buffering the data of all masters together. While the cluster keeps up, the data stays in
// memory and never waits for the disk.
inline constinit Knob spool_memory_bytes = 32 * kMiB;
// The maximum size of one master's writes that wait for the target. This is hours of a busy master's writes.
// Beyond it, a new full copy is faster.
inline constexpr std::size_t kSpooledWritesBytesMax = 64 * kGiB;
// The maximum size of one master's full copy. It exceeds the memory of any server.
inline constexpr std::uint64_t kSpooledCopyBytesMax = 4096 * std::uint64_t{kGiB};
// The maximum input that a replication connection buffers while earlier input is being written to the disk.
inline constexpr std::size_t kReplicationInputBytes = 4 * kMiB;
// Relative expiry times count from when their command was received. That time is recorded with this
// resolution.
inline constexpr auto kReceiptTimeStep = std::chrono::milliseconds(50);
// The maximum number of recorded receipt times, which covers a day of writes.
inline constexpr std::size_t kReceiptTimesMax = 2'000'000;

// --- The source ---
// A master that is silent for this long counts as lost. A master sends PING every 10 s, and this value is
// Redis's default repl-timeout.
inline constexpr auto kMasterSilenceMax = std::chrono::seconds(60);
// The pause before reconnecting to a master doubles up to this maximum.
inline constexpr auto kReconnectPauseMax = std::chrono::seconds(1);
// The maximum pause after a failed full copy. It is longer, because each attempt makes the master fork.
inline constexpr auto kCopyPauseMax = std::chrono::seconds(30);
// The number of attempts at a full copy, for an import without --follow.
inline constexpr int kCopyAttempts = 3;
// The maximum number of Redis Cluster nodes that are remembered, so that they can be asked for the current
// masters.
inline constexpr std::size_t kKnownNodesMax = 256;
// The maximum number of hops from a replica to its master through other replicas.
inline constexpr int kReplicaChainMax = 4;

// --- Following ---
// How long an import waits for an unavailable shard. It stands for "forever", which would overflow the clock.
inline constexpr auto kFollowShardTimeout = std::chrono::hours(24 * 365 * 20);
// The interval at which the importer acknowledges the masters, updates the positions of idle shards, and
// checks the source for failovers.
inline constexpr auto kFollowHeartbeat = std::chrono::seconds(1);
// Writes are collected for this long, so that a busy master does not cause one command to a shard for each
// write.
inline constexpr auto kFollowBatchTime = std::chrono::milliseconds(2);
// A warning names a shard that has accepted no writes for this long.
inline constexpr auto kStalledShardTime = std::chrono::seconds(5);
// After SIGTERM, the writes that are already translated have this long to reach the shards.
inline constexpr auto kFollowStopTime = std::chrono::seconds(2);

// The maximum number of one master's keys whose values wait to be fetched (stale_keys.h). Each takes about
// 150 bytes plus its name.
inline constexpr std::size_t kStaleKeysMax = 1'000'000;
// Fetching keys with DUMP blocks the replication stream for about this long, and then pauses for the same
// time.
inline constexpr auto kFetchSlice = std::chrono::milliseconds(100);
// A dry run measures a master's write rate for this long.
inline constexpr auto kWriteRateTime = std::chrono::milliseconds(200);
// A dry run recommends a backlog that covers an interruption of this length.
inline constexpr auto kAdvisedBreak = std::chrono::seconds(60);

// --- Ending an import with --finish ---
// The interval at which the importer and `--finish` poll the job.
inline constexpr auto kFinishPollInterval = std::chrono::milliseconds(100);
// `--finish` concludes that no importer is running if none answers or writes to the shard for this long.
inline constexpr auto kFinishAnswerTime = std::chrono::seconds(5);
// After the importer has answered, `--finish` gives up if the importer is silent for this long.
inline constexpr auto kFinishSilenceMax = std::chrono::seconds(30);
// The source must have no writes for this long before `--finish` ends the import.
inline constexpr auto kFinishQuietTime = std::chrono::seconds(1);
// The importer refuses `--finish` if it gets no closer to the master's offset for this long.
inline constexpr auto kCatchUpTimeout = std::chrono::seconds(5);

// The maximum number of outdated keys that the importer lists when it refuses `--finish`.
inline constexpr std::size_t kStaleKeysRefusedMax = 10;

// --- Reading keys: --scan and verify ---
// The number of databases that are tried at a source whose INFO does not list them. Redis has 16 by default.
inline constexpr std::uint32_t kProbedDatabasesMax = 1024;
// The COUNT of one SCAN. Together with their DUMPs, these keys take about a millisecond of the source's time.
inline constexpr std::size_t kScanKeys = 256;
// A key that takes more than this much memory at the source is read in ranges, because DUMP would block the
// source's clients.
inline constexpr std::size_t kDumpedKeyBytesMax = 4 * kMiB;
// The maximum total size of the keys in one pipeline of DUMPs.
inline constexpr std::size_t kDumpPipelineBytes = 16 * kMiB;
// The maximum number of elements that one command reads from a large key.
inline constexpr std::size_t kRangeItems = 1000;
// A mismatching key counts as a difference once neither side has changed it for this long.
inline constexpr auto kVerifySettleTime = std::chrono::seconds(2);
// A mismatching key that keeps changing counts as undecided after this long.
inline constexpr auto kVerifyTimeout = std::chrono::seconds(5);
// The pause before mismatching keys are read again.
inline constexpr auto kVerifyPause = std::chrono::milliseconds(200);
// The maximum number of mismatching keys that wait to be read again.
inline constexpr std::size_t kSuspectsMax = 100'000;
// The maximum number of differences that a report lists.
inline constexpr std::size_t kDifferencesNamedMax = 100;
// The tolerance for comparing expiry times before Redis 7.0. Such a source reports only a time to live, which
// is converted with this machine's clock.
inline constexpr auto kRelativeDeadlineTolerance = std::chrono::seconds(2);

}  // namespace ringhold::limits
