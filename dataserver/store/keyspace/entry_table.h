// EntryTable: the keys of one slot, in ascending (HashOrder, key). A TagTable (see there) of entries: the
// first bits of the HashOrder stand in the bucket as its tag, the rest follows from the key and the slot's
// seed. It does not own its entries.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "dataserver/store/keyspace/entry.h"
#include "dataserver/store/keyspace/tag_table.h"
#include "dataserver/store/memory/counted_heap.h"

namespace ringhold {

class EntryTable {
 public:
  using Bucket = TagTable::Bucket;
  using Detached = TagTable::Detached;

  std::uint32_t count() const { return table_.count(); }
  bool empty() const { return table_.empty(); }
  std::size_t bytes() const { return table_.bytes(); }

  // The item in which find will look for the key first; null: there is none.
  const Entry* peek(HashOrder order) const {
    const Bucket* bucket = table_.find(order.tag(), [](const void* /*item*/) { return true; });
    return bucket == nullptr ? nullptr : entry_of(*bucket);
  }
  const Bucket* start_of(HashOrder order) const { return table_.start_of(order.tag()); }

  // Null if the key is absent. The bucket stays valid until the next insert or erase.
  Bucket* find(HashOrder order, std::string_view key) const;
  // Returns the entry's bucket. Precondition: the key is absent. The table may move.
  Bucket* insert(CountedHeap& heap, HashOrder order, Entry* entry, std::uint64_t seed);
  // The table may move. The entry itself is the caller's to destroy.
  void erase(CountedHeap& heap, Bucket* bucket) { table_.erase(heap, bucket); }
  void compact(Relocator& relocator) { table_.compact(relocator); }
  // Puts another entry with the same key into a bucket.
  static void replace(Bucket* bucket, Entry* entry) { TagTable::replace(bucket, entry); }

  static Entry* entry_of(Bucket bucket) { return static_cast<Entry*>(TagTable::item_of(bucket)); }
  static HashOrder order_of(Bucket bucket, std::uint64_t seed) {
    return {TagTable::tag_of(bucket) << HashOrder::kRestBits | rest_of(*entry_of(bucket), seed)};
  }

  // Iteration in hash order: an occupied bucket or null.
  Bucket* first() const { return table_.first(); }
  Bucket* first_from(HashOrder order, std::uint64_t seed) const;
  Bucket* next(const Bucket* bucket) const { return table_.next(bucket); }
  std::span<Bucket> read_ahead_tags(TagRange tags) const { return table_.read_ahead_tags(tags); }
  // The entry with `index` entries before it. Precondition: index < count().
  Bucket* nth(std::size_t index) const;

  // Takes all buckets out and leaves the table empty; for freeing them in slices.
  Detached detach() { return table_.detach(); }
  static bool occupied(Bucket bucket) { return TagTable::occupied(bucket); }

 private:
  static std::uint32_t rest_of(const Entry& entry, std::uint64_t seed) {
    return entry.has_long_key() ? entry.long_key_rest() : HashOrder::of(entry.key(), seed).rest();
  }

  TagTable table_;
};

}  // namespace ringhold
