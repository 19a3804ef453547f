// Reports the size of the source's replication backlog in a dry run. The backlog determines how long
// `--follow` can be interrupted without needing a new full copy.
#pragma once

#include "transfer/base/report.h"
#include "transfer/redis/redis_source.h"

namespace ringhold::transfer {

// Adds a line for each master that reports its backlog. This takes limits::kWriteRateTime, and must be called
// from a task.
void report_backlogs(Tasks& tasks, RedisSource& source, Report& report);

}  // namespace ringhold::transfer
