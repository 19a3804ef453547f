// The limits of an export into a running Redis, with the reasons for their values.
#pragma once

#include <chrono>
#include <cstddef>

#include "common/base/limits.h"

namespace ringhold::limits {

// A transaction is sent once it has this size. Redis executes it in some tens of milliseconds.
inline constexpr std::size_t kExportTransactionBytes = kMiB;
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
