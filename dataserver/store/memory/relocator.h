// Relocator: moves blocks during one slice of compaction, and counts the slice's steps.
//
// Each structure has a function compact(Relocator&), which offers its blocks and stores their new addresses
// (value_compaction.cpp). One that returns a bool makes some progress in every call, and returns false if it
// has stopped early; the cursor then says where.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "dataserver/store/memory/counted_heap.h"
#include "dataserver/store/types/collection.h"

namespace ringhold {

struct CompactionOptions {
  bool moves_all = false;  // for tests: also the blocks of full slabs
  bool trims = true;       // shrinks sparse tables, list chunks and strings, and so the count of bytes
};

// A position within a value. It holds no address, so it is safe whatever happens to the value meanwhile.
struct ValueCursor {
  std::uint32_t part = 0;            // see Relocator::part
  std::uint64_t at = 0;              // a hash, a rank or an index
  std::string outer;                 // a stream's group or producer
  std::optional<std::string> inner;  // its consumer or idempotent ID
};

class Relocator {
 public:
  // Larger blocks have pages of their own, and would take too long to copy.
  static constexpr std::size_t kBlockBytesMax = std::size_t{256} * 1024;

  Relocator(CountedHeap& heap, const CompactionOptions& options, ValueCursor& cursor, std::size_t steps)
      : heap_(heap), options_(options), cursor_(cursor), steps_(steps) {}

  CountedHeap& heap() const { return heap_; }
  ValueCursor& cursor() const { return cursor_; }
  // A step is one block that is looked at, or 512 bytes that are copied.
  void spend(std::size_t steps) { steps_ -= std::min(steps, steps_); }
  bool is_spent() const { return steps_ == 0; }
  std::uint64_t moved_blocks() const { return moved_blocks_; }
  std::uint64_t skipped_bytes() const { return skipped_bytes_; }

  // Whether to move a block from CountedHeap::allocate. If so, it counts as moved.
  bool selects(const void* block, std::size_t size);
  // The same for a block from CountedHeap::allocate_apart, or a small object from `new`.
  bool selects_apart(const void* block, std::size_t size);
  // Whether to replace a block by one of `needed` bytes.
  bool trims(std::size_t size, std::size_t needed, std::size_t size_max = kBlockBytesMax);

  // These return the block's address from now on. It holds plain bytes, or is null.
  template <typename T>
  [[nodiscard]] T* move(T* block, std::size_t size) {
    return selects(block, size) ? static_cast<T*>(heap_.relocate(block, size)) : block;
  }
  template <typename T>
  [[nodiscard]] T* move_apart(T* block, std::size_t size) {
    return selects_apart(block, size) ? static_cast<T*>(CountedHeap::relocate_apart(block, size)) : block;
  }
  // The same for an object from make_counted.
  template <typename T>
  [[nodiscard]] T* move_object(T* object) {
    if (!selects(object, size_class(sizeof(T)))) return object;
    T* moved = make_counted<T>(heap_, std::move(*object));
    release_counted(heap_, object);
    return moved;
  }

  // The only way into a collection. Slow readers point to theirs, so it stays where it is.
  template <typename T>
  bool compact(T*& owned) {
    Collection* collection = owned;
    if (collection->is_being_read()) {
      if (!collection->is_pinned_by_readers()) return collection->compact(*this);
      skipped_bytes_ += collection->bytes();
      return true;
    }
    collection = collection->relocate(*this);
    owned = static_cast<T*>(collection);
    return collection->compact(*this);
  }

  // Runs `compact_part()` for the value's next part, unless an earlier slice has finished that. Parts do not
  // nest.
  template <typename Compact>
  bool part(Compact&& compact_part) {
    if (parts_++ < cursor_.part) return true;
    if (!compact_part()) return false;
    cursor_ = {};
    cursor_.part = parts_;
    return true;
  }
  void end_value() {
    cursor_ = {};
    parts_ = 0;
  }

 private:
  bool count(bool is_moved, std::size_t size);

  CountedHeap& heap_;
  CompactionOptions options_;
  ValueCursor& cursor_;
  std::size_t steps_;
  std::uint32_t parts_ = 0;  // of the current value, so far
  std::uint64_t moved_blocks_ = 0;
  std::uint64_t skipped_bytes_ = 0;
};

}  // namespace ringhold
