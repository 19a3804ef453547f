// --max-memory and tenants' quotas: the bounds, and which commands they refuse.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "common/base/limits.h"
#include "common/command/effects.h"
#include "dataserver/store/eviction.h"
#include "dataserver/store/store.h"

namespace ringhold {

struct MemoryBound {
  std::uint64_t bytes_max = 0;            // of used(); 0: there is no bound
  std::optional<Evictable> evictable;     // nullopt: no key may be evicted now
  std::optional<Database> database = {};  // nullopt: it bounds the whole store

  std::uint64_t used(const Store& store) const { return store.live_bytes({.database = database}); }

  // Above this, not even a transaction or script that has begun adds to the store; 0: there is no bound.
  std::uint64_t ceiling() const {
    const std::uint64_t overdraft = limits::kMemoryOverdraftBytes;
    return bytes_max == 0 ? 0
                          : bytes_max + bytes_max / limits::kOverMemoryPart +
                                (database ? std::min(overdraft, bytes_max) : overdraft);
  }
  // Above this, a command that needs room is refused. Precondition: there is a bound.
  std::uint64_t refuses_above() const { return evictable ? ceiling() : bytes_max; }
  bool is_above_ceiling(const Store& store, std::uint64_t added_bytes = 0) const {
    return bytes_max != 0 && used(store) + added_bytes > ceiling();
  }
  // Every replica holds a script's writes several times, so they may be no more than the shard can store.
  std::size_t script_writes_max() const {
    const std::uint64_t most = limits::kScriptWritesBytesMax;
    return bytes_max == 0 ? most
                          : std::min(most, std::max<std::uint64_t>(bytes_max, limits::kMemoryOverdraftBytes));
  }
};

// The quota of the database's tenant, if there is one.
MemoryBound quota_of(const Store& store, Database database);

// What one command may hold for a moment, given the store's ceiling. Without one, there is no bound.
std::uint64_t scratch_bytes_max(const Store& store, std::uint64_t ceiling);

// The error for a command that is refused for lack of memory.
std::string_view no_room_error(const CommandRow& row);

}  // namespace ringhold
