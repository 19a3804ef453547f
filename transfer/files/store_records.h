// Yields the keys of a Store as records.
#pragma once

#include "cluster/topology/slot_set.h"
#include "common/base/result.h"
#include "dataserver/store/store.h"
#include "transfer/base/records.h"

namespace ringhold::transfer {

// Yields the keys of the slots and databases in `units` that have not expired at `now`, ordered by slot and
// hash. The parts of a value are consecutive. Progress is counted in keys. The store must not change while
// the sink waits.
Result<void> yield_keys(const Store& store, const SlotSet& units, UnixMs now, RecordSink& sink);

}  // namespace ringhold::transfer
