// `backup --follow` beside a burst, and restores of moments within that burst.
#pragma once

#include "tests/sim/crowds/burst.h"

namespace ringhold::sim {

// `run` starts and finishes the burst. Precondition: all clocks are right.
void drill_crowd_cuts(Site& site, Burst& burst, const std::function<void()>& run);

}  // namespace ringhold::sim
