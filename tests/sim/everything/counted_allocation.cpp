// Tells the MemoryMeter and the AllocationPeak what the simulator's programs allocate. The linker sends their
// calls of malloc and its kin here (--wrap, in CMakeLists.txt), and operator new is replaced by one that
// calls malloc.
#include <malloc.h>
#include <sys/mman.h>

#include <cstdarg>
#include <cstdlib>
#include <new>

#include "tests/sim/everything/allocation_peak.h"
#include "tests/sim/everything/memory_meter.h"

using ringhold::sim::AllocationPeak;
using ringhold::sim::MemoryMeter;

namespace {

void add_to_peak(void* block, std::int64_t sign) {
  if (block != nullptr && AllocationPeak::is_counting())
    AllocationPeak::add(sign * static_cast<std::int64_t>(malloc_usable_size(block)));
}

void count_mapped(std::int64_t bytes, bool is_usable) {
  MemoryMeter::on_map(bytes);
  AllocationPeak::add(bytes, is_usable);
}

void forget_block(void* block) {
  add_to_peak(block, -1);
  if (block != nullptr && MemoryMeter::is_counting() &&
      malloc_usable_size(block) >= MemoryMeter::kBlockBytesMin)
    MemoryMeter::on_free(block);
}

}  // namespace

// NOLINTBEGIN(bugprone-reserved-identifier, readability-identifier-naming): the linker's names
extern "C" {

void* __real_malloc(std::size_t bytes);
void* __real_realloc(void* block, std::size_t bytes);
int __real_posix_memalign(void** block, std::size_t alignment, std::size_t bytes);
void __real_free(void* block);
void* __real_mmap(void* place, std::size_t bytes, int protection, int flags, int file, off_t offset);
void* __real_mremap(void* pages, std::size_t old_bytes, std::size_t new_bytes, int flags, ...);
int __real_munmap(void* pages, std::size_t bytes);

void* __wrap_malloc(std::size_t bytes) {
  void* block = __real_malloc(bytes);
  MemoryMeter::on_allocate(block, bytes);
  add_to_peak(block, 1);
  return block;
}

void* __wrap_realloc(void* block, std::size_t bytes) {
  forget_block(block);
  void* moved = __real_realloc(block, bytes);
  MemoryMeter::on_allocate(moved, bytes);
  add_to_peak(moved, 1);
  return moved;
}

// The store's slabs, which the MemoryMeter leaves to the store.
int __wrap_posix_memalign(void** block, std::size_t alignment, std::size_t bytes) {
  const int error = __real_posix_memalign(block, alignment, bytes);
  if (error == 0) add_to_peak(*block, 1);
  return error;
}

void __wrap_free(void* block) {
  forget_block(block);
  __real_free(block);
}

void* __wrap_mmap(void* place, std::size_t bytes, int protection, int flags, int file, off_t offset) {
  count_mapped(static_cast<std::int64_t>(bytes), protection != PROT_NONE);
  return __real_mmap(place, bytes, protection, flags, file, offset);
}

// Pages that move to a fixed place take that of pages which are counted already. Whether pages can grow where
// they are depends on the machine, so they never do.
void* __wrap_mremap(void* pages, std::size_t old_bytes, std::size_t new_bytes, int flags, ...) {
  if ((flags & MREMAP_FIXED) == 0) return MAP_FAILED;
  va_list more;
  va_start(more, flags);
  void* place = va_arg(more, void*);
  va_end(more);
  if ((flags & MREMAP_DONTUNMAP) == 0) count_mapped(-static_cast<std::int64_t>(old_bytes), true);
  return __real_mremap(pages, old_bytes, new_bytes, flags, place);
}

int __wrap_munmap(void* pages, std::size_t bytes) {
  count_mapped(-static_cast<std::int64_t>(bytes), false);
  return __real_munmap(pages, bytes);
}

}  // extern "C"
// NOLINTEND(bugprone-reserved-identifier, readability-identifier-naming)

void* operator new(std::size_t bytes, const std::nothrow_t& /*tag*/) noexcept {
  return __wrap_malloc(bytes == 0 ? 1 : bytes);
}

void* operator new(std::size_t bytes) {
  void* block = operator new(bytes, std::nothrow);
  if (block == nullptr) throw std::bad_alloc();
  return block;
}

void operator delete(void* block) noexcept {
  __wrap_free(block);
}

void operator delete(void* block, std::size_t /*bytes*/) noexcept {
  __wrap_free(block);
}
