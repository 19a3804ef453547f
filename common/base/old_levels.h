// The levels up to kOldestPeerLevel that the code still tells apart, each with its readers.
//
// No peer has a lower level, and no leader writes at one. But data directories, archives and kept flushes hold
// entries of every level, and a follower that lags gets them from its leader. Each entry must replay exactly
// as it first ran. So these constants serve only to read old data, to replay it, and to choose the oldest
// format of a file. Never use one to ask what a peer or the current log supports.
#pragma once

#include "common/base/release_level.h"

namespace ringhold {

// --- commands, options and types ---
// The `.level` of a row, the option parsers in common/command and can_hold() name these. Below its level, a
// feature fails in the replay of a command, a transaction (commands/transactions.cpp) or a step of a load
// (load/step_runner.cpp), because it failed when the entry first ran. Further readers are named below.

inline constexpr ReleaseLevel kLevelOfDatabases = 3;
inline constexpr ReleaseLevel kLevelOfScripts = 4;
inline constexpr ReleaseLevel kLevelOfWaiting = 5;
// backup/backup_job.cpp chooses the version of a file by it.
inline constexpr ReleaseLevel kLevelOfStreams = 5;
inline constexpr ReleaseLevel kLevelOfGeo = 6;
inline constexpr ReleaseLevel kLevelOfDumps = 6;
// replica/shard_state.cpp: below it, arriving slots bring no functions.
inline constexpr ReleaseLevel kLevelOfFunctions = 6;
inline constexpr ReleaseLevel kLevelOfLoads = 8;
// commands/dump.cpp, functions.cpp: below it, the payloads of streams and of Redis 7.2 are refused.
inline constexpr ReleaseLevel kLevelOfAllDumps = 8;
// commands/dump.cpp: below it, RESTORE refuses a hash whose fields expire.
inline constexpr ReleaseLevel kLevelOfFieldDeadlines = 10;
// commands/stream_reads.cpp: below it, XREADGROUP delivers entries again for a key that is named twice.
inline constexpr ReleaseLevel kLevelOfRedis74 = 10;
// commands/sort.cpp: below it, a pattern with the key's hash tag is refused.
inline constexpr ReleaseLevel kLevelOfSortTags = 12;
// commands/transactions.cpp: a transaction may contain the commands up to this level in every log.
inline constexpr ReleaseLevel kLevelOfLocks = 13;
// backup/backup_job.cpp chooses the version of a file by it.
inline constexpr ReleaseLevel kLevelOfJson = 14;
// commands/dump.cpp: below it, RESTORE does not keep the features of Redis 8.8. Streams record that they have
// used such a feature (store/types/stream, backup/value_items.cpp), which decides the version of a file.
inline constexpr ReleaseLevel kLevelOfRedis88 = 14;

// --- results of commands ---

// store/types/set/repeated_members.h, backup/value_items.cpp, replica/slot_moves.cpp, replicated_store.cpp: below
// it, the sets of a slot have two orders, and may have a member twice.
inline constexpr ReleaseLevel kLevelOfOneOrder = 7;
// replica/replicated_store.cpp, lagging_watches.h: below it, the counts of WATCH may lag, and a write is
// executed whatever the size of its reply.
inline constexpr ReleaseLevel kLevelOfBounds = 7;
// store/types/zset/geo.cpp: below it, geo commands compute with libm.
inline constexpr ReleaseLevel kLevelOfPortableMath = 15;
// commands/json_command.cpp, dump.cpp: below it, JSON paths are stricter and have no bound of their own, and
// packed floats are not exact.
inline constexpr ReleaseLevel kLevelOfJsonFilters = 15;
// commands/arguments.h, dump.cpp, common/command/field_options.cpp: below it, XSETID, a group's lag and the
// errors of HEXPIRE differ from those of Redis 7.4.
inline constexpr ReleaseLevel kLevelOfRedis74Results = 15;
// commands/transactions.cpp: below it, a shard of a cluster executes a transaction with a command on all keys.
inline constexpr ReleaseLevel kLevelOfKeyspaceCheck = 15;
// store/keyspace/changed_keys.cpp: below it, a WATCH ends sooner.
inline constexpr ReleaseLevel kLevelOfIdleWrites = 16;
// commands/keys.cpp: below it, COPY refuses another database with another text, which a script can store.
inline constexpr ReleaseLevel kLevelOfCopyRefusal = 16;

// --- kept replies and digests ---

// replica/replicated_store.cpp: below it, replicas may differ, and so compare no digests.
inline constexpr ReleaseLevel kLevelOfDigests = 7;
// replica/reply_records.h: below it, the replies of all kinds of sessions share one room.
inline constexpr ReleaseLevel kLevelOfSessionKinds = 11;
// replica/replicated_store.cpp: below it, a refusal for a lock is not kept, and a client's stamped write may
// take effect after a later one.
inline constexpr ReleaseLevel kLevelOfOrderedStamps = 15;

// --- slots that move ---

// replica/shard_state.cpp: below it, a topology does not drop the keys of slots that the shard has lost.
inline constexpr ReleaseLevel kLevelOfMoves = 2;
// replica/slot_moves.cpp, backup/apply_edits.cpp: below it, only deadlines are converted to the shard's clock,
// and they may overflow.
inline constexpr ReleaseLevel kLevelOfMovedTimes = 7;
// replica/shard_state.cpp: below it, a shard that serves slots still adopts the functions that arrive.
inline constexpr ReleaseLevel kLevelOfSharedStamps = 7;
// replica/reply_records.cpp: below it, arriving replies do not change the records that are there already.
inline constexpr ReleaseLevel kLevelOfRepliesAhead = 11;
// replica/slot_moves.cpp: below it, slots that have arrived are dropped as soon as no edit wants them here.
inline constexpr ReleaseLevel kLevelOfKeptArrivals = 16;

// --- loads ---

// load/step_runner.cpp: below it, the operation `fail` is malformed.
inline constexpr ReleaseLevel kLevelOfFailedSteps = 12;
// load/step_runner.cpp: below it, the operation `users` is malformed.
inline constexpr ReleaseLevel kLevelOfLeftOutUsers = 12;
// load/shard_loader.h: below it, a shard has one job, which the next BEGIN replaces.
inline constexpr ReleaseLevel kLevelOfSeveralJobs = 12;
// load/shard_loader.h, step_runner.cpp: below it, what a load deletes is not kept as a flush.
inline constexpr ReleaseLevel kLevelOfKeptDeletions = 15;

}  // namespace ringhold
