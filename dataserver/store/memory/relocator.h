// Relocator moves memory blocks during one slice of compaction, and counts the steps of the slice.
//
// Each data structure has a function compact(Relocator&), which offers its blocks to the Relocator and stores
// their new addresses (value_compaction.cpp). A compact() that returns a bool makes some progress in every
// call. It returns false if it has stopped early, and the cursor then holds the position at which to
// continue.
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
  // If true, the blocks of full slabs are moved, too. Only tests set this.
  bool moves_all = false;
  // If true, sparse tables, list chunks and strings are shrunk, which lowers the store's byte count.
  bool trims = true;
};

// A position within a value. It holds no pointer, so it stays safe however the value changes.
struct ValueCursor {
  // The index of the component of the value that is being compacted. See Relocator::part.
  std::uint32_t part = 0;
  std::uint64_t at = 0;              // A hash, a rank or an index, depending on the structure.
  std::string outer;                 // The name of a stream's group or producer.
  std::optional<std::string> inner;  // The name of a consumer, or an idempotent ID.
};

class Relocator {
 public:
  // Larger blocks are not moved, because they have their own pages and would take too long to copy.
  static constexpr std::size_t kBlockBytesMax = std::size_t{256} * 1024;

  Relocator(CountedHeap& heap, const CompactionOptions& options, ValueCursor& cursor, std::size_t steps)
      : heap_(heap), options_(options), cursor_(cursor), steps_left_(steps) {}

  CountedHeap& heap() const { return heap_; }
  ValueCursor& cursor() const { return cursor_; }
  // Examining one block counts as one step, and so does copying 512 bytes.
  void spend(std::size_t steps) { steps_left_ -= std::min(steps, steps_left_); }
  bool is_spent() const { return steps_left_ == 0; }
  std::uint64_t moved_blocks() const { return moved_blocks_; }
  std::uint64_t skipped_bytes() const { return skipped_bytes_; }

  // Returns true if this block from CountedHeap::allocate should be moved, and then counts it as moved.
  bool selects(const void* block, std::size_t size);
  // Like selects(), for a block from CountedHeap::allocate_apart or a small object from `new`.
  bool selects_apart(const void* block, std::size_t size);
  // Returns true if a block of `size` bytes should be replaced by a block of `needed` bytes.
  bool trims(std::size_t size, std::size_t needed, std::size_t size_max = kBlockBytesMax);

  // These functions move the block if it is selected, and return its current address. The block must be null,
  // or hold data that can be copied with memcpy.
  template <typename T>
  [[nodiscard]] T* move(T* block, std::size_t size) {
    return selects(block, size) ? static_cast<T*>(heap_.relocate(block, size)) : block;
  }
  template <typename T>
  [[nodiscard]] T* move_apart(T* block, std::size_t size) {
    return selects_apart(block, size) ? static_cast<T*>(CountedHeap::relocate_apart(block, size)) : block;
  }
  // Like move(), for an object from make_counted.
  template <typename T>
  [[nodiscard]] T* move_object(T* object) {
    if (!selects(object, size_class(sizeof(T)))) return object;
    T* moved = make_counted<T>(heap_, std::move(*object));
    release_counted(heap_, object);
    return moved;
  }

  // Compacts a collection. Every collection must be compacted through this function, because slow readers
  // point to their collection, which therefore must not move while it is being read.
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

  // Runs `compact_part()` for the next part of the current value, unless an earlier slice has finished that
  // part. Calls must not be nested.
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
  std::size_t steps_left_;
  std::uint32_t parts_ = 0;  // The number of calls of part() for the current value.
  std::uint64_t moved_blocks_ = 0;
  std::uint64_t skipped_bytes_ = 0;
};

}  // namespace ringhold
