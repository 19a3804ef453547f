// Compares a running replica with a fresh one that is built from the snapshot and the log on its disk, as
// after kill -9 at this moment: keys, kept replies, watches, functions, moves.
#pragma once

#include <string>

#include "tests/sim/scenario/cluster.h"

namespace ringhold::sim {

struct Audit {
  bool is_done = false;  // false: the replica's state is not that of an entry on its disk at the moment
  std::string failure;
};

// Changes nothing in the simulated world.
Audit audit_replica(SimServer& server, const Plan& plan);

}  // namespace ringhold::sim
