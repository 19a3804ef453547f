// Checks and loads the function libraries of an export at its Redis. The functions block, so they must be
// called from a single task (transfer/base/tasks.h).
#pragma once

#include <string>
#include <vector>

#include "transfer/export/redis_target.h"

namespace ringhold::transfer {

// Fails if load_libraries() would be refused, or if it would overwrite other code and `replaces` is false. It
// changes nothing.
Result<void> check_libraries(RedisTarget& target, const std::vector<std::string>& codes, bool replaces);
// Loads the libraries in place of those that have the same names.
Result<void> load_libraries(RedisTarget& target, const std::vector<std::string>& codes);

}  // namespace ringhold::transfer
