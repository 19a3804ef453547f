#include "dataserver/store/keyspace/entry_table.h"

namespace ringhold {

EntryTable::Bucket* EntryTable::insert(CountedHeap& heap, HashOrder order, Entry* entry, std::uint64_t seed) {
  return table_.insert(heap, order.tag(), entry, [order, seed, key = entry->key()](const void* item) {
    const auto* other = static_cast<const Entry*>(item);
    const std::uint32_t rest = rest_of(*other, seed);
    return rest != order.rest() ? rest > order.rest() : other->key() > key;
  });
}

EntryTable::Bucket* EntryTable::first_from(HashOrder order, std::uint64_t seed) const {
  Bucket* bucket = table_.first_from(order.tag());
  while (bucket != nullptr && TagTable::tag_of(*bucket) == order.tag() && order_of(*bucket, seed) < order) {
    bucket = next(bucket);
  }
  return bucket;
}

// Counts buckets instead of branching on each: the next `index` of them cannot hold more than `index`
// entries.
EntryTable::Bucket* EntryTable::nth(std::size_t index) const {
  Bucket* bucket = first();
  while (index > 0) {
    for (const Bucket* end = bucket + index; bucket != end; ++bucket)
      index -= static_cast<std::size_t>(occupied(*bucket));
  }
  return occupied(*bucket) ? bucket : next(bucket);
}

}  // namespace ringhold
