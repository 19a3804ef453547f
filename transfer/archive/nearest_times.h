// Finds the restorable times that are nearest to a refused time. The indexes alone cannot tell: a restore
// also refuses covered times before the cluster's first write, and times at which a load was filling the
// databases.
#pragma once

#include <vector>

#include "transfer/archive/catalog.h"

namespace ringhold::transfer {

// Returns the last restorable time before `time` and the first restorable time after it, where they exist.
// This reads the logs around those times, and replays the logs that contain a load. It must be called from a
// task.
std::vector<UnixMs> nearest_restorable(Tasks& tasks, ObjectStore& store, const std::vector<Span>& spans,
                                       DatabaseSet databases, UnixMs time);

}  // namespace ringhold::transfer
