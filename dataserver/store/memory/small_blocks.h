// SmallBlocks: the allocator of the store's small pieces of memory, such as most entries and the members of
// large values.
//
// malloc's sizes are 16 bytes apart at best, which is a tenth of a usual entry. Here they are 8 apart up to
// 256 bytes, and 16 up to 512.
//
// A slab is 28 KB from malloc, aligned to 32 KB, and has blocks of one size: so a block's address leads to
// its slab, and a block needs no header. The free blocks of a slab are linked through themselves; those that
// were never used lie behind `fresh`, so that their pages are not touched before they are needed. Slabs with
// free blocks are linked by size. A full one that gets a block back comes first, so that new blocks fill the
// fullest slabs, and others may become empty. An empty one goes back to malloc, unless it is the only one of
// its size with free blocks.
//
// If the kernel or jemalloc has pages of 64 KB, a slab is one such page, because half a page cannot be freed.
//
// Stores that hand keys to each other share one (see StoreOptions). It lives on their loop.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>

namespace ringhold {

// Compaction empties or fills a slab that has more than a sixteenth of its blocks free.
constexpr bool is_thin_slab(std::size_t used_blocks, std::size_t blocks) {
  return used_blocks * 16 < blocks * 15;
}

class SmallBlocks {
 public:
  static constexpr std::size_t kFineStep = 8;
  static constexpr std::size_t kFineBytesMax = 256;
  static constexpr std::size_t kStep = 16;
  static constexpr std::size_t kBytesMax = 512;
  static std::size_t bytes_per_slab();

  // The size of the block for `bytes`, which are at most kBytesMax.
  static constexpr std::size_t block_size(std::size_t bytes) {
    if (bytes <= kFineBytesMax) return bytes == 0 ? kFineStep : (bytes + kFineStep - 1) & ~(kFineStep - 1);
    return (bytes + kStep - 1) & ~(kStep - 1);
  }

  SmallBlocks() = default;
  ~SmallBlocks();
  SmallBlocks(const SmallBlocks&) = delete;
  SmallBlocks& operator=(const SmallBlocks&) = delete;

  // `size` is a block's. The result is aligned to 8 bytes.
  void* allocate(std::size_t size) {
    Slab*& open = open_[index_of(size)];
    if (open == nullptr) add_slab(open, size);
    Slab& slab = *open;
    char* block = slab.free;
    if (block != nullptr) {
      std::memcpy(&slab.free, block, sizeof(slab.free));
    } else {
      block = reinterpret_cast<char*>(&slab) + slab.fresh;
      slab.fresh += static_cast<std::uint32_t>(size);
    }
    used_bytes_ += size;
    if (++slab.used == slab.capacity) close(open);
    return block;
  }
  // `size` is what was asked for.
  void release(void* memory, std::size_t size) {
    Slab* slab = slab_of(memory);
    used_bytes_ -= size;
    std::memcpy(memory, &slab->free, sizeof(slab->free));
    slab->free = static_cast<char*>(memory);
    if (slab->used-- == slab->capacity) reopen(open_[index_of(size)], slab);
    if (slab->used == 0) drop_if_spare(open_[index_of(size)], slab);
  }

  // What it has from malloc.
  std::size_t slab_bytes() const { return slabs_ * bytes_per_slab(); }
  std::size_t unused_bytes() const { return slab_bytes() - used_bytes_; }
  // False for the slab that is being filled, too.
  static bool is_in_thin_slab(const void* block) {
    const Slab& slab = *slab_of(block);
    return is_thin_slab(slab.used, slab.capacity) && slab.previous != nullptr;
  }

 private:
  // Clears an address's offset within its slab. It is set before main() begins.
  static const std::uintptr_t kSlabMask;
  struct Slab {
    Slab* next = nullptr;  // of those with free blocks
    Slab* previous = nullptr;
    char* free = nullptr;
    std::uint32_t fresh = sizeof(Slab);  // where the blocks begin that were never used
    std::uint16_t used = 0;
    std::uint16_t capacity = 0;
  };
  static constexpr std::size_t kSizes = kFineBytesMax / kFineStep + (kBytesMax - kFineBytesMax) / kStep;
  static constexpr std::size_t index_of(std::size_t size) {
    return size <= kFineBytesMax ? size / kFineStep - 1
                                 : kFineBytesMax / kFineStep + (size - kFineBytesMax) / kStep - 1;
  }

  static Slab* slab_of(const void* memory) {
    // NOLINTNEXTLINE(performance-no-int-to-ptr): the slab is found by its alignment
    return reinterpret_cast<Slab*>(reinterpret_cast<std::uintptr_t>(memory) & kSlabMask);
  }
  void add_slab(Slab*& open, std::size_t size);
  static void close(Slab*& open);
  static void reopen(Slab*& open, Slab* slab);
  void drop_if_spare(Slab*& open, Slab* slab);

  std::array<Slab*, kSizes> open_{};  // by size: the first slab with free blocks
  std::size_t slabs_ = 0;
  std::size_t used_bytes_ = 0;
};

}  // namespace ringhold
