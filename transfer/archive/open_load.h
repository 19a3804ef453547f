// Detects a restore or import that has closed the cluster's databases and has not finished.
#pragma once

#include <optional>

#include "dataserver/load/load_job.h"
#include "transfer/cluster/cluster.h"

namespace ringhold::transfer {

// Returns a job for which some shard has deleted its keys but has not received all new keys. Shards that do
// not answer promptly are skipped. This must be called from a task.
std::optional<LoadJob> unfinished_load(Cluster& cluster, const Layout& layout);

}  // namespace ringhold::transfer
