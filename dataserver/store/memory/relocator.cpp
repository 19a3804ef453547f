#include "dataserver/store/memory/relocator.h"

#include "dataserver/store/memory/jemalloc_slabs.h"

namespace ringhold {

bool Relocator::count(bool is_moved, std::size_t size) {
  constexpr std::size_t kBytesPerStep = 512;
  spend(is_moved ? 1 + size / kBytesPerStep : 1);
  if (is_moved) ++moved_blocks_;
  return is_moved;
}

bool Relocator::selects(const void* block, std::size_t size) {
  if (!CountedHeap::is_small_block(size)) return selects_apart(block, size);
  return count(block != nullptr && (options_.moves_all || SmallBlocks::is_in_thin_slab(block)), size);
}

bool Relocator::selects_apart(const void* block, std::size_t size) {
  const bool can_move = block != nullptr && size <= kBlockBytesMax;
  return count(can_move && (options_.moves_all || jemalloc::is_in_thin_slab(block)), size);
}

bool Relocator::trims(std::size_t size, std::size_t needed, std::size_t size_max) {
  return count(options_.trims && size <= size_max && malloc_class(needed) < size, size);
}

}  // namespace ringhold
