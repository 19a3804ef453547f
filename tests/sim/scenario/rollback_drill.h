// A drill for a calm cluster of caches. Transactions and scripts write to a few keys, and then reach a limit that
// Redis lacks. Each must be refused as a whole, and leave every key as it was.
//
// Random commands rarely show this. Few seeds of `everything` have caches, and their limits are mostly reached
// before the first write.
#pragma once

#include "tests/sim/scenario/cluster.h"

namespace ringhold::sim {

void run_rollback_drill(SimWorld& world, SimCluster& cluster);

}  // namespace ringhold::sim
