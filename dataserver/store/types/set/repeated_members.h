// Reproduces how sets behaved in logs before kLevelOfOneOrder.
//
// At those levels, a packed set is ordered by the shard's seed, and a table by its slot's seed. The two seeds
// differ once the slot has migrated. The order determines what SPOP takes, and the mismatch can make
// SUNIONSTORE store a member twice. Clients have received these results, and replicas of earlier releases
// compute them. So old entries are applied in the same way, and snapshots keep the duplicates. The entry that
// raises the level removes the duplicates.
#pragma once

#include "dataserver/store/store.h"
#include "dataserver/store/types/set/set_members.h"

namespace ringhold::sets {

// Gives the set the order in which a write command must see it at the store's level.
void order_for_write(const Store& store, SetMembers& set);

// Removes duplicate members from all sets. It reads every set in the slots that have migrated from other
// shards.
void remove_repeated_members(Store& store);

}  // namespace ringhold::sets
