// The scenario `throttled`: a shard under steady writes, on disks and links that have a bandwidth.
#pragma once

#include "tests/sim/scenario/run.h"

namespace ringhold::sim {

// Odd seeds measure rates and latencies at their true scale. In even seeds, a snapshot takes as long as one
// of 50 GB at 125 MB/s, and all work on the shard has to end.
RunResult run_throttled_seed(const RunOptions& options);

}  // namespace ringhold::sim
