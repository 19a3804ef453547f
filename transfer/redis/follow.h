// `ringhold import --follow`: the whole course.
//
//   no job ──▶ receive and check all copies ─▶ begin the job ─▶ load them ─┐
//   a job ───▶ take it over ─▶ ask each master to continue ────────────────┴─▶ apply ─▶ cut over
//
// When a cache has lost steps, it begins at the left again.
#pragma once

#include "transfer/redis/redis_commands.h"
#include "transfer/redis/redis_source.h"

namespace ringhold::transfer {

Result<Report> follow_redis(Cluster& cluster, Progress& progress, const LoadRequest& request,
                            const RedisSourceOptions& options);

// Fails if no database of the source could be followed. This is checked before any of its keys.
Result<void> check_selection_to_follow(const LoadRequest& request, const RedisSource& source);

// For a dry run, which reads the source like an import that does not follow: the plan of this one, or what
// would stop it.
Result<LoadPlan> foresee_following(Cluster& cluster, const Target& target, const LoadRequest& request,
                                   const RedisSource& source, const Contents& contents, Report& report);

}  // namespace ringhold::transfer
