// The memory limits that come from --max-memory and from tenants' quotas, and the commands that they refuse.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "common/base/limits.h"
#include "common/command/effects.h"
#include "dataserver/store/memory/eviction.h"
#include "dataserver/store/store.h"

namespace ringhold {

struct MemoryBound {
  // The limit for used(), or 0 if there is no limit.
  std::uint64_t bytes_max = 0;
  // The keys that may be evicted, or nullopt if no key may be evicted now.
  std::optional<Evictable> evictable;
  // The database to which the limit applies, or nullopt if it applies to the whole store.
  std::optional<Database> database = {};

  std::uint64_t used(const Store& store) const { return store.live_bytes({.database = database}); }

  // Returns the hard limit, or 0 if there is no limit. A transaction or script that has already started may
  // exceed `bytes_max`, but not the ceiling.
  std::uint64_t ceiling(const Store& store) const {
    const std::uint64_t overdraft = store.memory_limits().memory_overdraft_bytes;
    return bytes_max == 0 ? 0
                          : bytes_max + bytes_max / limits::kOverMemoryPart +
                                (database ? std::min(overdraft, bytes_max) : overdraft);
  }
  // Returns the memory usage, in bytes, above which a command that needs memory is refused. Precondition:
  // there is a limit.
  std::uint64_t refuses_above(const Store& store) const { return evictable ? ceiling(store) : bytes_max; }
  bool is_above_ceiling(const Store& store, std::uint64_t added_bytes = 0) const {
    return bytes_max != 0 && used(store) + added_bytes > ceiling(store);
  }
  // Returns the limit on the size of a script's writes. Every replica holds several copies of these writes,
  // so they may not be larger than the shard's memory limit.
  std::size_t script_writes_max(const Store& store) const {
    const std::uint64_t most = store.memory_limits().script_writes_bytes_max;
    return bytes_max == 0 ? most
                          : std::min(most, std::max<std::uint64_t>(
                                               bytes_max, store.memory_limits().memory_overdraft_bytes));
  }
};

// Returns the quota of the tenant that owns the database. The bound is unlimited if there is no quota.
MemoryBound quota_of(const Store& store, Database database);

// Returns the temporary memory that one command may use, given the store's ceiling. If `ceiling` is 0, there
// is no limit.
std::uint64_t scratch_bytes_max(const Store& store, std::uint64_t ceiling);

// Returns the error for a command that is refused for lack of memory.
std::string_view no_room_error(const CommandRow& row);

}  // namespace ringhold
