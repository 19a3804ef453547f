// The warnings of the kind `leader-zone`, which report where --leader-zones does not have the requested
// effect.
#pragma once

#include <string>
#include <vector>

#include "cluster/admin/cluster_status.h"

namespace ringhold {

// Returns one warning for each zone in --leader-zones that has no server, and at most one warning for each
// shard.
std::vector<std::string> leader_zone_warnings(const std::vector<ShardStatus>& shards);

}  // namespace ringhold
