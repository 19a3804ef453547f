// Yields the keys of a Store as records.
#pragma once

#include "cluster/topology/slot_set.h"
#include "common/base/result.h"
#include "dataserver/store/store.h"
#include "transfer/base/records.h"

namespace ringhold::transfer {

// Yields the keys of these units that are not due at `now`, by slot and hash order. The parts of a value
// follow each other. Progress is counted in keys. The store must not change while the sink waits.
Result<void> yield_keys(const Store& store, const SlotSet& units, UnixMs now, RecordSink& sink);

}  // namespace ringhold::transfer
