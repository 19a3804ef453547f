// When all clients have gone, every queue and table drains, with no help from a further command.
#pragma once

#include <vector>

#include "tests/sim/scenario/cluster.h"

namespace ringhold::sim {

// Lets time pass until nothing is left at the proxies and at the servers that are `wanted`. It is a violation
// if that takes longer than the longest stamp lives.
void check_drain(SimWorld& world, const SimCluster& cluster, const std::vector<ShardSpec>& wanted);

}  // namespace ringhold::sim
