// What a dry run says about the source's backlog, which decides how long a break of `--follow` may last.
#pragma once

#include "transfer/base/report.h"
#include "transfer/redis/redis_source.h"

namespace ringhold::transfer {

// Adds a line for each master that tells its backlog. For code in a task; it takes limits::kWriteRateTime.
void report_backlogs(Tasks& tasks, RedisSource& source, Report& report);

}  // namespace ringhold::transfer
