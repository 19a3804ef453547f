// A drill for a calm cluster of durable shards. Two clients send short random pipelines on a few keys of an
// unsharded database, at nearly the same time. In half of the rounds, the replies for one of them are lost.
// Some interleaving of the two pipelines must explain all replies, and the values that the keys are left with.
//
// The histories of single keys cannot show whether a connection keeps its order across keys.
#pragma once

#include "tests/sim/scenario/cluster.h"

namespace ringhold::sim {

// Precondition: there are two proxies.
void run_order_drill(SimWorld& world, SimCluster& cluster);

}  // namespace ringhold::sim
