// The limits of an export into a running Redis, with the reasons for their values.
#pragma once

#include <chrono>
#include <cstddef>

#include "common/base/ids.h"
#include "common/base/limits.h"

namespace ringhold::limits {

// A transaction is sent once it has this size. Redis executes it in some tens of milliseconds.
inline constexpr std::size_t kExportTransactionBytes = kMiB;
// The smallest size to which transactions shrink for a server that is nearly full. A queued transaction takes
// several times its size in the server's memory.
inline constexpr std::size_t kExportTransactionBytesMin = 4 * kKiB;
// How often one transaction is sent again after its connection was closed. An idle timeout needs one repetition.
inline constexpr int kExportResendsMax = 3;
// Clocks that differ by no more than this count as equal, and expiry times are then copied exactly.
inline constexpr UnixMs kExportClockToleranceMs = 2000;
// An export of an archive has no cluster whose clock it could ask. It refuses a server whose clock differs from
// this machine's by more than this, because either of them may be the wrong one.
inline constexpr UnixMs kExportArchiveClockToleranceMs = 60'000;
// Keys that expire later than this are expected in the server at the end. It is longer than any export.
inline constexpr auto kExportExpiryHorizon = std::chrono::hours(7 * 24);
// How long to wait for a replica that has disappeared, or that acknowledges nothing. Sentinels need up to 20 s to
// turn a master whose replica they have promoted into a replica.
inline constexpr auto kExportReplicaTimeout = std::chrono::seconds(30);
// A replica answers its master every second. One that has been silent for this long may be stalled.
inline constexpr auto kExportReplicaSilence = std::chrono::seconds(3);
// How long to wait for a replica that is loading a full copy of its master, which shows no progress.
inline constexpr auto kExportReplicaSyncTimeout = std::chrono::minutes(15);
// The pause between two looks at the replicas.
inline constexpr auto kExportReplicaPollInterval = std::chrono::milliseconds(100);
// The number of keys of one database that are measured to learn how much memory the database takes.
inline constexpr std::size_t kExportMeasuredKeysMax = 20'000;
// How long to wait for a reply. Redis answers nothing while it restores a value of 512 MB or empties a large
// database.
inline constexpr auto kExportReplyTimeout = std::chrono::minutes(2);
// How long --abort waits for a shard before it opens the others without it. This is enough for a failover.
inline constexpr auto kExportAbortTimeout = std::chrono::seconds(3);
// The maximum number of hash fields in one HPEXPIREAT.
inline constexpr std::size_t kExportFieldsPerCommand = 1000;
// Redis's defaults for proto-max-bulk-len and client-query-buffer-limit. They are assumed if a server hides
// its settings.
inline constexpr std::size_t kRedisArgumentBytesMax = 512 * kMiB;
inline constexpr std::size_t kRedisRequestBytesMax = 1024 * kMiB;

}  // namespace ringhold::limits
