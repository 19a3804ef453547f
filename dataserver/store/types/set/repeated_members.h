// Sets in logs before kLevelOfOneOrder.
//
// There, a packed set is ordered by the shard's seed and a table by its slot's, which differ once the slot
// has moved. That decides what SPOP takes, and SUNIONSTORE may store a member twice. Clients were told these
// results, and replicas of earlier releases come to them, so such entries are applied that way, and snapshots
// keep the repeats. The entry that raises the level removes them.
#pragma once

#include "dataserver/store/store.h"
#include "dataserver/store/types/set/set_members.h"

namespace ringhold::sets {

// Orders the set as a command that writes has to see it at the store's level.
void order_for_write(const Store& store, SetMembers& set);

// Leaves each member of each set once. It reads all sets of slots that have come from other shards.
void remove_repeated_members(Store& store);

}  // namespace ringhold::sets
