#include "dataserver/store/memory/counted_heap.h"

#include <algorithm>
#include <cstdlib>
#include <cstring>

#include "common/base/check.h"
#include "common/base/work_count.h"

// Sanitizers see a mistake only in what malloc has given out one by one.
#if defined(__SANITIZE_ADDRESS__)
#define RINGHOLD_SMALL_BLOCKS false
#elif defined(__has_feature)
#if __has_feature(address_sanitizer)
#define RINGHOLD_SMALL_BLOCKS false
#endif
#endif
#ifndef RINGHOLD_SMALL_BLOCKS
#define RINGHOLD_SMALL_BLOCKS true
#endif

namespace ringhold {

namespace {

constexpr bool is_small(std::size_t size) {
  return RINGHOLD_SMALL_BLOCKS && size <= SmallBlocks::kBytesMax;
}

}  // namespace

void* CountedHeap::allocate(std::size_t size) {
  if (!is_small(size)) return allocate_apart(size);
  used_bytes_ += size;
  count_element_of_work(size);
  return small_->allocate(size);
}

void CountedHeap::release(void* memory, std::size_t size) {
  if (!is_small(size)) return release_apart(memory, size);
  leave(size);
  count_element_of_work();
  small_->release(memory, size);
}

void* CountedHeap::allocate_apart(std::size_t size) {
  void* memory = std::malloc(size);
  if (memory == nullptr) allocation_failed();
  used_bytes_ += size;
  count_element_of_work(size);
  return memory;
}

void CountedHeap::release_apart(void* memory, std::size_t size) {
  leave(size);
  count_element_of_work();
  std::free(memory);
}

void* CountedHeap::resize(void* memory, std::size_t old_size, std::size_t new_size) {
  if (is_small(old_size) || is_small(new_size)) {
    void* moved = allocate(new_size);
    std::memcpy(moved, memory, std::min(old_size, new_size));
    release(memory, old_size);
    return moved;
  }
  // The same work as above, since sanitizers take this path for all sizes.
  count_element_of_work(new_size);
  count_element_of_work();
  void* moved = std::realloc(memory, new_size);
  if (moved == nullptr) allocation_failed();
  used_bytes_ += new_size;
  leave(old_size);
  return moved;
}

bool CountedHeap::is_small_block(std::size_t size) {
  return is_small(size);
}

void* CountedHeap::relocate(void* memory, std::size_t size) {
  if (!is_small(size)) return relocate_apart(memory, size);
  void* moved = std::memcpy(small_->allocate(size), memory, size);
  small_->release(memory, size);
  return moved;
}

void* CountedHeap::relocate_apart(void* memory, std::size_t size) {
  void* moved = std::malloc(size);
  if (moved == nullptr) allocation_failed();
  std::memcpy(moved, memory, size);
  std::free(memory);
  return moved;
}

}  // namespace ringhold
