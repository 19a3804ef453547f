// The times next to a refused one that a restore accepts. The indexes do not say all: a covered time is
// refused, too, before the cluster's first write and while a load was filling the databases.
#pragma once

#include <vector>

#include "transfer/archive/catalog.h"

namespace ringhold::transfer {

// Within a task. The last one before `time` and the first one after it, as far as there are any. It reads the
// logs around them, and replays those that have a load.
std::vector<UnixMs> nearest_restorable(Tasks& tasks, ObjectStore& store, const std::vector<Span>& spans,
                                       DatabaseSet databases, UnixMs time);

}  // namespace ringhold::transfer
