// The store's own bookkeeping of memory: every allocation is rounded to a size class and counted.
//
// Up to 512 bytes the classes are those of SmallBlocks, from which the memory comes then; beyond that,
// jemalloc's (four to each doubling). Because the store asks for exactly a class, it knows an allocation's
// true size from what it holds, without asking the allocator: no field for the capacity, no call of
// malloc_usable_size, and the same figures in every run, which the simulator needs. With jemalloc, the count
// is the sum of malloc_usable_size; with another allocator, the bytes requested.
#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

#include "dataserver/store/memory/small_blocks.h"

namespace ringhold {

class Relocator;

// What jemalloc gives for `bytes`: see CountedHeap::allocate_apart. The containers of the standard library
// allocate by it, too.
constexpr std::size_t malloc_class(std::size_t bytes) {
  constexpr std::size_t kQuantum = 16;
  if (bytes <= 8 * kQuantum) return bytes == 0 ? kQuantum : (bytes + kQuantum - 1) & ~(kQuantum - 1);
  const std::size_t step = std::size_t{1} << (std::bit_width(bytes - 1) - 3);
  return (bytes + step - 1) & ~(step - 1);
}

// The size of the class that `bytes` falls into: at least `bytes`, and at least 8.
constexpr std::size_t size_class(std::size_t bytes) {
  return bytes <= SmallBlocks::kBytesMax ? SmallBlocks::block_size(bytes) : malloc_class(bytes);
}

class CountedHeap {
 public:
  CountedHeap() : CountedHeap(std::make_shared<SmallBlocks>()) {}
  explicit CountedHeap(std::shared_ptr<SmallBlocks> small) : small_(std::move(small)) {}
  CountedHeap(const CountedHeap&) = delete;
  CountedHeap& operator=(const CountedHeap&) = delete;

  // `size` is a size class. The result is aligned to kAlignment; a machine that is out of memory ends the
  // process.
  static constexpr std::size_t kAlignment = 8;
  void* allocate(std::size_t size);
  // `size` is what was asked for.
  void release(void* memory, std::size_t size);
  // Content is kept up to the smaller size.
  void* resize(void* memory, std::size_t old_size, std::size_t new_size);

  // The same, always from malloc: `size` is a malloc_class. For what others free, and for hash tables: these
  // stay while entries come and go, and a few of them would keep most slabs from becoming empty.
  void* allocate_apart(std::size_t size);
  void release_apart(void* memory, std::size_t size);

  // For Relocator: these move a block to a new one of the same size, and change no count.
  void* relocate(void* memory, std::size_t size);
  static void* relocate_apart(void* memory, std::size_t size);
  // Whether allocate() takes this size from small_blocks().
  static bool is_small_block(std::size_t size);
  const SmallBlocks& small_blocks() const { return *small_; }

  // Running sums, which tell MemoryReclaimer when to look: of the blocks that were freed, and of the spare
  // room in list chunks and grown strings. The second is an estimate, and compaction does not lower it.
  std::uint64_t released_bytes() const { return released_bytes_; }
  std::uint64_t vacated_bytes() const { return vacated_bytes_; }
  void count_vacated(std::size_t bytes) { vacated_bytes_ += bytes; }
  void uncount_vacated(std::size_t bytes) {
    vacated_bytes_ -= std::min<std::uint64_t>(bytes, vacated_bytes_);
  }

  // Memory that was taken, or will be freed, elsewhere: only the count changes.
  void enter(std::size_t size) { used_bytes_ += size; }
  void leave(std::size_t size) {
    used_bytes_ -= size;
    released_bytes_ += size;
  }

  std::uint64_t used_bytes() const { return used_bytes_; }
  // Memory may change hands between heaps for which this is true.
  bool shares_memory_with(const CountedHeap& other) const { return small_ == other.small_; }

 private:
  std::shared_ptr<SmallBlocks> small_;
  std::uint64_t used_bytes_ = 0;
  std::uint64_t released_bytes_ = 0;
  std::uint64_t vacated_bytes_ = 0;
};

// Adds to `bytes` what the heap grew, or shrank, by in its lifetime: how the store's parts keep their own
// counts.
template <typename Bytes>
class GrowthCount {
 public:
  GrowthCount(const CountedHeap& heap, Bytes& bytes)
      : heap_(heap), bytes_(bytes), before_(heap.used_bytes()) {}
  ~GrowthCount() { bytes_ += heap_.used_bytes() - before_; }
  GrowthCount(const GrowthCount&) = delete;
  GrowthCount& operator=(const GrowthCount&) = delete;

 private:
  const CountedHeap& heap_;
  Bytes& bytes_;
  std::uint64_t before_;
};

}  // namespace ringhold
