#include "common/tracking/tracked_keys.h"

#include <optional>

#include "common/base/bug.h"
#include "common/tracking/invalidations.h"

namespace ringhold {

void TrackedKeys::leave(std::uint64_t client) {
  if (caches_.erase(client) > 0 && caches_.empty()) clear();
}

void TrackedKeys::clear() {
  table_.remove_if([](Slot /*slot*/) { return true; }, [](const TrackingTable::Entry& /*entry*/) {});
}

void TrackedKeys::notify_reader(std::string_view key, TrackingTable::Reader client) const {
  if (const auto cache = caches_.find(client.id); cache != caches_.end())
    cache->second->invalidate(key, client.mark);
}

void TrackedKeys::on_invalidations(std::string_view encoded) {
  const std::vector<Invalidation> all = decode_invalidations(encoded);
  if (all.empty()) {
    for (const auto& [client, cache] : caches_) cache->invalidate_all();
    return clear();
  }
  for (const Invalidation& one : all) {
    const TrackingTable::Entry* entry = table_.find(one.database, one.key);
    if (entry == nullptr) continue;
    // The client that wrote the key with NOLOOP stays registered as a reader, because it may have read the
    // key again after its write.
    std::optional<TrackingTable::Reader> writer;
    for (const TrackingTable::Reader& client : entry->readers) {
      if (client.id == one.writer) {
        writer = client;
      } else {
        notify_reader(one.key, client);
      }
    }
    table_.remove(*entry);
    if (writer && !broken("noloop-drops-entry")) table_.add(one.database, one.key, *writer);
  }
}

}  // namespace ringhold
