#include "dataserver/store/entry_table.h"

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

}  // namespace ringhold
