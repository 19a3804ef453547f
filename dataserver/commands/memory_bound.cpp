#include "dataserver/commands/memory_bound.h"

#include "common/base/bug.h"
#include "common/command/lookup_error.h"
#include "dataserver/store/memory/evictor.h"

namespace ringhold {

MemoryBound quota_of(const Store& store, Database database) {
  const Tenant* tenant = store.tenants().owner(database);
  if (tenant == nullptr) return {};
  Evictable which{tenant->settings.eviction, database};
  if (broken("neighbour-evicted")) which.database.reset();
  return {tenant->settings.memory, store.evictor().evictable(which) > 0 ? std::optional(which) : std::nullopt,
          database};
}

std::uint64_t scratch_bytes_max(const Store& store, std::uint64_t ceiling) {
  if (ceiling == 0) return UINT64_MAX;
  return store.memory_limits().scratch_bytes_max + (ceiling - std::min(ceiling, store.live_bytes()));
}

std::string_view no_room_error(const CommandRow& row) {
  return is_transaction(row) ? kTransactionOutOfMemory : kOutOfMemory;
}

}  // namespace ringhold
