// FlushWitness: is told of each FLUSHALL and FLUSHDB just before the keys go, also within a transaction or a
// script. Keys that go for another reason, such as a restore or the removal of a tenant, are not its concern.
#pragma once

#include <bitset>
#include <cstdint>

#include "common/base/database.h"
#include "common/base/slot.h"

namespace ringhold {

class Store;

// What FLUSHALL, or else FLUSHDB, clears for a client of the selected database.
DatabaseSet flushed_databases(const Store& store, bool is_all);

class FlushWitness {
 public:
  virtual ~FlushWitness() = default;
  virtual void before_flush(DatabaseSet databases) = 0;

  // Set while a shard executes its part of a flush of several shards.
  struct Part {
    std::uint64_t flush = 0;                          // the same at all shards
    const std::bitset<kUnitCount>* spared = nullptr;  // units that an earlier part has flushed
  };
  Part part;
};

}  // namespace ringhold
