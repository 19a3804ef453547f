// A drill for a calm cluster of durable shards. While writes are under way, a proxy stands still for longer than
// the deadline, or all proxies and servers do so together. Each write must succeed, and take effect once.
//
// Only here do the loops notice a pause between two turns, as real ones do (Clock::busy_time). A pause among the
// random faults is one that they overlook, which asks more of the programs' safety.
#pragma once

#include "tests/sim/scenario/cluster.h"

namespace ringhold::sim {

void run_pause_drill(SimWorld& world, SimCluster& cluster);

}  // namespace ringhold::sim
