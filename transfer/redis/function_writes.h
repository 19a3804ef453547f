// Translates the commands FUNCTION LOAD, DELETE, FLUSH and RESTORE in a replication stream.
#pragma once

#include "common/command/command_table.h"
#include "transfer/base/progress.h"
#include "transfer/load/selection.h"
#include "transfer/redis/write_batch.h"

namespace ringhold::transfer {

// Adds the translated commands to `batch`, for every shard. Precondition: changes_functions(row).
Result<void> add_function_write(const CommandRow& row, Items words, const Selection& selection,
                                Progress& progress, WriteBatch& batch);

}  // namespace ringhold::transfer
