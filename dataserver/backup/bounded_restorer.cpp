#include "dataserver/backup/bounded_restorer.h"

#include <algorithm>
#include <optional>

#include "common/base/limits.h"
#include "dataserver/store/memory/evictor.h"

namespace ringhold {

// Returns true if the record is part of a value that was evicted before it was complete.
bool BoundedRestorer::belongs_to_evicted_value(const BackupRecord& record, const HashedKey& key, bool last) {
  if (partial_keys_.empty() && oversized_keys_.empty()) return false;
  const NamedKey name{record.database, record.key};
  const bool was_growing = last ? partial_keys_.erase(name) > 0 : partial_keys_.contains(name);
  return oversized_keys_.contains(name) || (was_growing && store_.peek(key) == nullptr);
}

Result<void> BoundedRestorer::take(const BackupRecord& record, bool first, bool last) {
  store_.free_slice(SIZE_MAX);
  store_.select(record.database);
  const HashedKey key = store_.hash(record.key);
  if (belongs_to_evicted_value(record, key, last)) return {};
  if (needed_bytes_ != 0 && !first && !record.items.empty()) drop_checked_items(store_, key);
  const Entry* before = first ? nullptr : store_.peek(key);
  const std::uint64_t bytes_before = before != nullptr ? store_.entry_bytes(*before) : 0;
  if (Result<void> taken = restorer_.take(record, first, last); !taken) return taken;
  if (last && needed_bytes_ == 0 && store_.live_bytes() <= bound_.bytes_max) return {};

  Place place = store_.find(key, 0, Use::kWrite);
  if (!place) return {};
  // Set the attributes now, because an incomplete value must already be ranked for eviction.
  if (place.entry->deadline() != record.deadline) store_.set_deadline(key, place, record.deadline);
  place.entry->set_idle_s(record.idle_s, now_);
  if (!last) partial_keys_.insert({record.database, record.key});
  const std::optional<std::uint64_t> rank =
      store_.evictor().rank_of(key.slot, *place.entry, now_, bound_.policy);
  if (needed_bytes_ != 0) {
    if (!rank) needed_bytes_ += store_.entry_bytes(*place.entry) - bytes_before;
    if (rank || last) store_.erase(key, place);
  } else if (rank && place.entry->bytes() > bound_.bytes_max) {
    if (!first) oversized_keys_.insert({record.database, record.key});
    store_.erase(key, place);
  } else if (rank && *rank >= evicted_rank_ && store_.live_bytes() > bound_.bytes_max) {
    store_.erase(key, place);
  } else if (store_.live_bytes() > bytes_after_eviction_ + bytes_after_eviction_ / limits::kOverMemoryPart) {
    evict_to_limit();
  }
  return {};
}

void BoundedRestorer::evict_to_limit() {
  evicted_rank_ = store_.evictor().evict_exactly(now_, bound_.bytes_max, bound_.policy);
  bytes_after_eviction_ = std::max(store_.live_bytes(), bound_.bytes_max);
  if (bytes_after_eviction_ > bound_.ceiling) needed_bytes_ = bytes_after_eviction_;
}

std::uint64_t BoundedRestorer::finish() {
  if (needed_bytes_ == 0 && store_.live_bytes() > bound_.bytes_max) evict_to_limit();
  store_.free_slice(SIZE_MAX);
  return needed_bytes_;
}

}  // namespace ringhold
