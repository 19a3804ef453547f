// Finds the restorable times that are nearest to a refused time. The archive's indexes are not enough for
// that: a restore also refuses times before the cluster's first write, and times at which another restore or
// import was filling the databases.
#pragma once

#include <vector>

#include "transfer/archive/catalog.h"

namespace ringhold::transfer {

// Returns the last restorable time before `time` and the first restorable time after it, where they exist.
// This reads the logs around those times, and replays the logs that contain a restore or import. It must be
// called from a task.
std::vector<UnixMs> nearest_restorable(Tasks& tasks, ObjectStore& store, const std::vector<Span>& spans,
                                       DatabaseSet databases, UnixMs time);

}  // namespace ringhold::transfer
