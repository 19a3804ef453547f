// Retention: deletes the volumes (folders of objects) that are not needed to restore any time within the
// --keep period.
#pragma once

#include <chrono>
#include <set>
#include <string>

#include "transfer/archive/catalog.h"

namespace ringhold::transfer {

// Returns the names of the volumes that can be deleted at `now`, which is by the archiver's clock. All times
// within the last `keep` remain restorable, and so does the cluster's newest backup. Volumes of another
// cluster are included only if `cluster` has replaced that cluster. This function is pure.
std::set<std::string> unneeded_volumes(const Catalog& catalog, const Id128& cluster, UnixMs now,
                                       std::chrono::milliseconds keep);

// Deletes the unneeded volumes, and the folders that no index refers to. Returns the number of deleted
// volumes. Nothing is deleted while an index is damaged. This must be called from a task.
Result<std::size_t> prune(Tasks& tasks, ObjectStore& store, const Id128& cluster,
                          std::chrono::milliseconds keep);

}  // namespace ringhold::transfer
