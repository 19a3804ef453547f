// The first part of the scenario `zones`: one kind of trouble in the best zone, while a client counts in
// another.
#pragma once

#include "tests/sim/scenario/zones.h"

namespace ringhold::sim {

// Leaves no key behind. The zones stay far apart.
void run_zone_drill(SimWorld& world, Zones& zones, const Plan& plan);

}  // namespace ringhold::sim
