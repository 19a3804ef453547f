// A drill for a calm cluster of durable shards. A worker's blocking command is held up in the network, the
// worker gets its answer, a job is pushed, and only then does the first copy arrive. The job must stay.
//
// Random faults rarely find this. They keep the network from a leader only briefly, and busy workers hide the
// rest: their queues are empty when the copy arrives, or their next job has acknowledged the copy's stamp.
#pragma once

#include "tests/sim/scenario/cluster.h"
#include "tests/sim/scenario/file_editor.h"

namespace ringhold::sim {

// The seed decides on the command, and on what else happens: the proxy takes a detour, it also gets new links
// because the shard's first replica changes, or it reaches no replica until it has given up.
void run_late_copy_drill(SimWorld& world, SimCluster& cluster, FileEditor& editor);

}  // namespace ringhold::sim
