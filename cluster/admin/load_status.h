// How restores and imports appear in CLUSTER STATUS and in the metrics: the open jobs, and the users that a
// restore has left out.
#pragma once

#include <span>
#include <vector>

#include "cluster/admin/cluster_status.h"
#include "common/acl/user_set.h"
#include "common/base/metrics_writer.h"

namespace ringhold {

// Returns true if the process that runs the restore or import has stopped sending keys. Clients then have to
// wait until an operator repeats or aborts the job.
bool is_stalled(const JobStatus& job);
// Returns each open job once, with the worst state that any shard reports, and with the key counts of all
// shards added up. Failed jobs come first, then stalled jobs.
std::vector<JobStatus> jobs_of(const std::vector<ShardStatus>& shards);

// Returns whether a restore has left out users or revocations, and the cluster has not defined any since.
LeftOutUsers still_left_out(const std::vector<ShardStatus>& shards, const acl::UserSet& users);

void write_job_metrics(MetricsWriter& out, std::span<const JobStatus> jobs);

}  // namespace ringhold
