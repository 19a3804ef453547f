#include "dataserver/store/memory/compactor.h"

namespace ringhold {

bool Compactor::slice(std::size_t steps) {
  constexpr std::uint32_t kSlotsPerStep = 64;
  Relocator relocator(store_.heap_, options_, cursor_, steps);
  while (slot_ < store_.slots_.size() && !relocator.is_spent()) {
    if (!store_.slots_[slot_].table.empty() && !compact_slot(relocator)) break;
    order_ = {};
    if (++slot_ % kSlotsPerStep == 0) relocator.spend(1);
  }
  skipped_bytes_ += relocator.skipped_bytes();
  store_.stats_.relocated += relocator.moved_blocks();
  store_.stats_.is_compacting = slot_ < store_.slots_.size();
  if (!store_.stats_.is_compacting) slot_ = 0;
  return store_.stats_.is_compacting;
}

bool Compactor::compact_slot(Relocator& relocator) {
  const Slot slot{static_cast<std::uint16_t>(slot_)};
  const Store::SlotGrowth bytes(store_, slot);
  const std::uint64_t seed = store_.seed(slot);
  EntryTable& table = store_.slots_[slot_].table;
  if (order_.value == 0) table.compact(relocator);
  EntryTable::Bucket* const first = table.first_from(order_, seed);
  if (first == nullptr || EntryTable::order_of(*first, seed) != order_) relocator.end_value();
  constexpr std::ptrdiff_t kPrefetchedBuckets = 8;
  for (auto *bucket = first, *ahead = first; bucket != nullptr; bucket = table.next(bucket)) {
    for (; ahead != nullptr && ahead - bucket < kPrefetchedBuckets; ahead = table.next(ahead))
      __builtin_prefetch(EntryTable::entry_of(*ahead));
    if ((bucket == first || !relocator.is_spent()) && compact_key(relocator, bucket)) continue;
    const HashOrder order = EntryTable::order_of(*bucket, seed);
    // A position cannot point between keys with the same hash order. Skip the rest of these keys, because the
    // pass would otherwise never end.
    order_ = bucket != first && order == order_ ? HashOrder{order.value + 1} : order;
    return false;
  }
  return true;
}

bool Compactor::compact_key(Relocator& relocator, EntryTable::Bucket* bucket) {
  Entry* entry = EntryTable::entry_of(*bucket);
  const bool is_done = Entry::compact(relocator, entry);
  EntryTable::replace(bucket, entry);
  if (is_done) relocator.end_value();
  return is_done;
}

}  // namespace ringhold
