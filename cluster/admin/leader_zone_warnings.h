// The warnings of the kind `leader-zone`: where --leader-zones does not have the effect that it asks for.
#pragma once

#include <string>
#include <vector>

#include "cluster/admin/cluster_status.h"

namespace ringhold {

// A sentence for each listed zone without a server, and at most one for each shard.
std::vector<std::string> leader_zone_warnings(const std::vector<ShardStatus>& shards);

}  // namespace ringhold
