// The scenario `crowds`: hundreds of clients at once, in a cluster where work takes time.
#pragma once

#include "tests/sim/scenario/run.h"

namespace ringhold::sim {

RunResult run_crowds_seed(const RunOptions& options);

}  // namespace ringhold::sim
