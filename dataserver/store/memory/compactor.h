// Compactor walks a store in slices, and moves memory blocks out of sparsely used ("thin") slabs, so that
// those slabs become empty.
//
// It changes no key and notifies no observer. Between slices it keeps only a position, so the store may
// change in any way. See "Compaction" in the store's README.md.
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

  // Does about `steps` steps of work (see Relocator). Returns false if a pass over all keys has ended, in
  // which case the next call starts a new pass. The call invalidates all places and views into the store.
  bool slice(std::size_t steps);

  const CountedHeap& heap() const { return store_.heap_; }
  // Returns the total size, over all passes, of the values that were not moved because they were being read.
  std::uint64_t skipped_bytes() const { return skipped_bytes_; }

 private:
  bool compact_slot(Relocator& relocator);
  static bool compact_key(Relocator& relocator, EntryTable::Bucket* bucket);

  Store& store_;
  CompactionOptions options_;
  std::uint32_t slot_ = 0;
  HashOrder order_;     // The position of the next key in `slot_`.
  ValueCursor cursor_;  // The position within that key's value.
  std::uint64_t skipped_bytes_ = 0;
};

}  // namespace ringhold
