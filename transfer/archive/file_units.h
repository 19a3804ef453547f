// Which units to take from each of several files and data directories. They show their shards at different
// moments, so a unit that has moved may be in two of them, or in none.
#pragma once

#include <string>
#include <vector>

#include "cluster/topology/topology.h"
#include "transfer/archive/source_users.h"
#include "transfer/base/tasks.h"

namespace ringhold::transfer {

struct ServerFile {
  std::string folder;    // of a data directory; else empty
  std::string snapshot;  // empty: a data directory that has none
  Id128 shard;           // of a data directory
  SlotSet superseded;    // units that another one has with a newer topology
};

// Within a task. Sets `superseded` and `users`, and returns what none of them has of `wanted`, for people;
// empty if nothing is missing. An error if two are of one shard. Damage is left to the reading of the keys.
Result<std::string> share_units(Tasks& tasks, std::vector<ServerFile>& files, const SlotSet& wanted,
                                SourceUsers& users);

}  // namespace ringhold::transfer
