// Runs `ringhold import --follow` from start to finish:
//
//   no job ──▶ receive and check all copies ─▶ begin the job ─▶ load them ─┐
//   a job ───▶ take it over ─▶ ask each master to continue ────────────────┴─▶ apply ─▶ cut over
//
// If a cache has restarted and lost imported keys, the import starts again from the left.
#pragma once

#include "transfer/redis/redis_commands.h"
#include "transfer/redis/redis_source.h"

namespace ringhold::transfer {

Result<Report> follow_redis(Cluster& cluster, Progress& progress, const LoadRequest& request,
                            const RedisSourceOptions& options);

// Returns an error if the selection contains no database that the source can have. This is checked before any
// keys are read.
Result<void> check_selection_to_follow(const LoadRequest& request, const RedisSource& source);

// Returns the plan that `--follow` would have, or the error that would stop it. A dry run uses this, because
// it reads the source like an import without --follow.
Result<LoadPlan> preview_follow_plan(Cluster& cluster, const Target& target, const LoadRequest& request,
                                     const RedisSource& source, const Contents& contents, Report& report);

}  // namespace ringhold::transfer
