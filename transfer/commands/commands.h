// The entry points of the commands of ringhold-transfer. They must be called from a task.
#pragma once

#include "transfer/commands/context.h"
#include "transfer/redis/redis_commands.h"

namespace ringhold::transfer {

Result<Report> run_backup(const Context& context);
Result<Report> run_backup_list(const Context& context);
Result<Report> run_backup_check(const Context& context);
Result<Report> run_restore(const Context& context);
Result<Report> run_undo_flush(const Context& context);
Result<Report> run_import(const Context& context);
Result<Report> run_verify(const Context& context);
Result<Report> run_export(const Context& context);

// Returns the options for connecting to the Redis that the command line names.
Result<RedisSourceOptions> redis_options(const Context& context);

}  // namespace ringhold::transfer
