// Compactor: walks a store in slices, and moves its blocks out of thin slabs, so that these become empty.
//
// It changes no key and tells no observer. Between slices it holds only a position, so the store may change
// in any way. See README.md, "Compaction".
#pragma once

#include <cstddef>
#include <cstdint>

#include "dataserver/store/memory/relocator.h"
#include "dataserver/store/store.h"

namespace ringhold {

class Compactor {
 public:
  explicit Compactor(Store& store, const CompactionOptions& options = {})
      : store_(store), options_(options) {}

  // Does about `steps` steps (see Relocator). False if that has ended a pass over all keys; the next call
  // begins another. Like a write to every key, it invalidates all places and views.
  bool slice(std::size_t steps);

  const CountedHeap& heap() const { return store_.heap_; }
  // The sum, over all passes, of the values that stayed because they were being read.
  std::uint64_t skipped_bytes() const { return skipped_bytes_; }

 private:
  bool compact_slot(Relocator& relocator);
  static bool compact_key(Relocator& relocator, EntryTable::Bucket* bucket);

  Store& store_;
  CompactionOptions options_;
  std::uint32_t slot_ = 0;
  HashOrder order_;     // of the slot's next key
  ValueCursor cursor_;  // within that key
  std::uint64_t skipped_bytes_ = 0;
};

}  // namespace ringhold
