// Retention: deletes the volumes that no kept time needs.
#pragma once

#include <chrono>
#include <set>
#include <string>

#include "transfer/archive/catalog.h"

namespace ringhold::transfer {

// The names of the volumes that can go at `now` (by the archiver's clock), if all times of the last `keep`
// and the cluster's newest cut are to stay. Those of other clusters go only if this one has succeeded them.
// Pure.
std::set<std::string> unneeded_volumes(const Catalog& catalog, const Id128& cluster, UnixMs now,
                                       std::chrono::milliseconds keep);

// Within a task: deletes these, and the folders that no index names. Returns the number of volumes.
// Everything stays while an index is damaged.
Result<std::size_t> prune(Tasks& tasks, ObjectStore& store, const Id128& cluster,
                          std::chrono::milliseconds keep);

}  // namespace ringhold::transfer
