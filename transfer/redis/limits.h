// The limits of imports from a running Redis, with the reasons for their values.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

#include "transfer/base/limits.h"

namespace ringhold::limits {

// --- Spools ---
// A spool goes to the disk in files of this size, and is read in smaller pieces.
inline constinit Knob kSpoolFileBytes = 2 * kMiB;
inline constexpr std::size_t kSpoolReadBytes = 256 * kKiB;
// All spools together keep so much in memory, so a target that keeps up never waits for the disk.
inline constinit Knob kSpoolMemoryBytes = 32 * kMiB;
// Writes of one master that wait for the target: hours of a busy one. Beyond that, a new copy is quicker.
inline constinit Knob kSpooledWritesBytesMax = 64 * kGiB;
// The copy of one master: more than the memory of any.
inline constexpr std::uint64_t kSpooledCopyBytesMax = 4096 * std::uint64_t{kGiB};
// What a connection takes in while its spool waits for the disk.
inline constexpr std::size_t kReplicationInputBytes = 4 * kMiB;
// Relative deadlines count from the receipt of their command, which is known this well, for a day's writes.
inline constexpr auto kReceiptTimeStep = std::chrono::milliseconds(50);
inline constexpr std::size_t kReceiptTimesMax = 2'000'000;

// --- The source ---
// A master sends PING every 10 s; this is Redis's default of repl-timeout.
inline constexpr auto kMasterSilenceMax = std::chrono::seconds(60);
// The pause before a master is asked again doubles up to the first; after a copy that broke, up to the
// second, since each attempt makes the master fork.
inline constexpr auto kReconnectPauseMax = std::chrono::seconds(1);
inline constexpr auto kCopyPauseMax = std::chrono::seconds(30);
// An import that does not follow asks for a copy so often.
inline constexpr int kCopyAttempts = 3;
// Nodes of a Redis Cluster that are remembered, to ask them for the masters.
inline constexpr std::size_t kKnownNodesMax = 256;
// From a replica to its master, if that is a replica, too.
inline constexpr int kReplicaChainMax = 4;

// --- Following ---
// With a shard that is away: in place of "for ever", which a clock cannot add.
inline constexpr auto kFollowPatience = std::chrono::hours(24 * 365 * 20);
// The master is acknowledged, idle shards get their position, and the source's masters are looked up.
inline constexpr auto kFollowBeat = std::chrono::seconds(1);
// Writes are collected for so long, so that a busy master does not cause a step for each.
inline constexpr auto kFollowBatchTime = std::chrono::milliseconds(2);
// A shard that takes no steps for so long is named in a warning.
inline constexpr auto kStalledShardTime = std::chrono::seconds(5);
// After SIGTERM, what has been translated may still reach the shards.
inline constexpr auto kFollowStopTime = std::chrono::seconds(2);

// Keys of one master that wait to be fetched; each takes about 150 bytes and its name.
inline constexpr std::size_t kStaleKeysMax = 1'000'000;
// Fetching holds up the stream for about so long, and then pauses as long.
inline constexpr auto kFetchSlice = std::chrono::milliseconds(100);
// A dry run watches a master's writes for the first time, and advises a backlog for a break of the second.
inline constexpr auto kWriteRateTime = std::chrono::milliseconds(200);
inline constexpr auto kAdvisedBreak = std::chrono::seconds(60);

// --- The cut-over ---
// The importer and `--finish` look at the job this often.
inline constexpr auto kFinishPollInterval = std::chrono::milliseconds(100);
// No importer runs if none answers or sends a step for the first time; after an answer, for the second.
inline constexpr auto kFinishAnswerTime = std::chrono::seconds(5);
inline constexpr auto kFinishSilenceMax = std::chrono::seconds(30);
// The source must be without writes for so long.
inline constexpr auto kFinishQuietTime = std::chrono::seconds(1);
// The importer refuses if it gets no nearer to the master's offset for so long.
inline constexpr auto kCatchUpPatience = std::chrono::seconds(5);

// Stale keys that a refusal names.
inline constexpr std::size_t kStaleKeysRefusedMax = 10;

// --- Reading keys: --scan and verify ---
// Keys of one SCAN: about a millisecond of the source's time with their DUMPs.
inline constexpr std::size_t kScanKeys = 256;
// A key that takes more of the source's memory is read in ranges, since DUMP would hold up its clients.
inline constinit Knob kDumpedKeyBytesMax = 4 * kMiB;
// The memory of the keys whose DUMPs are asked for at once.
inline constexpr std::size_t kDumpPipelineBytes = 16 * kMiB;
inline constinit Knob kRangeItems = 1000;
// A key differs if neither side has changed it for the first time; it is undecided after the second.
inline constexpr auto kVerifySettleTime = std::chrono::seconds(2);
inline constexpr auto kVerifyPatience = std::chrono::seconds(5);
inline constexpr auto kVerifyPause = std::chrono::milliseconds(200);
// Keys that wait to be read again, and those that a report names.
inline constexpr std::size_t kSuspectsMax = 100'000;
inline constexpr std::size_t kDifferencesNamedMax = 100;
// Before Redis 7.0, a deadline is known only as a time to live, by this machine's clock.
inline constexpr auto kRelativeDeadlineTolerance = std::chrono::seconds(2);

}  // namespace ringhold::limits
