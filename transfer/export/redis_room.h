// Finds out how much memory a Redis has left for an export. The function blocks, so it must be called from a
// single task (transfer/base/tasks.h).
#pragma once

#include <cstdint>

#include "transfer/export/redis_target.h"

namespace ringhold::transfer {

// Returns the memory that will be left once the databases `emptied` have lost their keys and `needed_bytes` have been added,
// and fails if there will be none. The result may be too low, and is huge for a server without a limit. It changes nothing.
Result<std::uint64_t> check_room(RedisTarget& target, DatabaseSet emptied, std::uint64_t needed_bytes);

}  // namespace ringhold::transfer
