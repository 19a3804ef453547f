// The scenario `caches`: an operator edits, restarts, crashes and moves caches with backup files. No key may
// be missing or out of date, except by a crash since the last backup.
#pragma once

#include "tests/sim/scenario/run.h"

namespace ringhold::sim {

RunResult run_caches_seed(const RunOptions& options);

}  // namespace ringhold::sim
