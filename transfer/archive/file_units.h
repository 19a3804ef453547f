// Decides which slots and databases (units) to take from each of several snapshot files and data directories.
// The files show their shards at different times, so a unit that has migrated may be in two files, or in
// none.
#pragma once

#include <string>
#include <vector>

#include "cluster/topology/topology.h"
#include "transfer/archive/source_users.h"
#include "transfer/base/tasks.h"

namespace ringhold::transfer {

struct ServerFile {
  std::string folder;    // The folder of a data directory, or empty for a single file.
  std::string snapshot;  // The path of the snapshot. Empty for a data directory without a snapshot.
  Id128 shard;           // The shard's id. It is set only for a data directory.
  // The slots and databases to skip, because another file has them with a newer topology.
  SlotSet superseded;
};

// Fills in `users` and each file's `superseded`. Returns a message that names the shards whose `wanted` slots
// or databases are in no file, or an empty string if nothing is missing. Returns an error if two files belong
// to the same shard. Damage is not reported here, but when the keys are read. This must be called from a
// task.
Result<std::string> assign_units(Tasks& tasks, std::vector<ServerFile>& files, const SlotSet& wanted,
                                 SourceUsers& users);

}  // namespace ringhold::transfer
