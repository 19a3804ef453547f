// Whether a restore or an import has the cluster's databases closed.
#pragma once

#include <optional>

#include "dataserver/load/load_job.h"
#include "transfer/cluster/cluster.h"

namespace ringhold::transfer {

// Within a task. The job of a shard that has deleted its keys for it, and has not got all new ones. Shards
// that do not answer at once are passed over.
std::optional<LoadJob> unfinished_load(Cluster& cluster, const Layout& layout);

}  // namespace ringhold::transfer
