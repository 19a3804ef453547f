// A FlushWitness is notified of each FLUSHALL and FLUSHDB just before the keys are removed, even within a
// transaction or a script. It is not notified when keys are removed for another reason, such as a restore or
// the deletion of a tenant.
#pragma once

#include <bitset>
#include <cstdint>

#include "common/base/database.h"
#include "common/base/slot.h"

namespace ringhold {

class Store;

// Returns the databases that a flush clears for a client of the selected database. `is_all` is true for
// FLUSHALL, and false for FLUSHDB.
DatabaseSet flushed_databases(const Store& store, bool is_all);

class FlushWitness {
 public:
  virtual ~FlushWitness() = default;
  virtual void before_flush(DatabaseSet databases) = 0;

  // Describes the flush that is being executed, if the flush covers several shards.
  struct Part {
    // The id of the flush, which is the same at all shards.
    std::uint64_t flush = 0;
    // The slots and unsharded databases to skip, because an earlier try at the same flush has cleared them.
    const std::bitset<kUnitCount>* spared = nullptr;
  };
  Part part;
};

}  // namespace ringhold
