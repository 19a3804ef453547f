#include "dataserver/store/memory/small_blocks.h"

#include <unistd.h>

#include <bit>
#include <cstdlib>
#include <new>

#include "common/base/check.h"
#include "dataserver/store/memory/jemalloc_api.h"

namespace ringhold {

namespace {

constexpr std::size_t kUsualSlabAlignment = std::size_t{32} * 1024;
constexpr std::size_t kUsualSlabBytes = std::size_t{28} * 1024;
constexpr std::size_t kLargeSlabBytes = std::size_t{64} * 1024;

// Debian builds jemalloc for arm64 with pages of 64 KB, whatever the kernel's page size is.
std::size_t choose_slab_alignment() noexcept {
  auto page_bytes = static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
  std::size_t length = sizeof(page_bytes);
  if (mallctl != nullptr) static_cast<void>(mallctl("arenas.page", &page_bytes, &length, nullptr, 0));
  return page_bytes > kUsualSlabAlignment ? kLargeSlabBytes : kUsualSlabAlignment;
}

// Slabs have an arena of jemalloc's for themselves. Among other memory they would leave gaps, too small for
// the buffers that were there before, but in use: a fifth of all. With the page that jemalloc adds to each
// they are as large as their alignment, so beside each other they leave none.
int slab_flags() {
  static const int flags = [] {
    constexpr int kNoThreadCache = 1 << 8;  // MALLOCX_TCACHE_NONE
    unsigned arena = 0;
    std::size_t length = sizeof(arena);
    INVARIANT(mallctl("arenas.create", &arena, &length, nullptr, 0) == 0);
    return kNoThreadCache | static_cast<int>((arena + 1) << 20U);  // MALLOCX_ARENA
  }();
  return flags;
}

void* take_slab(std::size_t alignment, std::size_t bytes) {
  if (mallocx != nullptr) return mallocx(bytes, slab_flags() | std::countr_zero(alignment));  // MALLOCX_ALIGN
  void* memory = nullptr;
  return posix_memalign(&memory, alignment, bytes) == 0 ? memory : nullptr;
}

void give_slab_back(void* slab, std::size_t alignment) {
  mallocx != nullptr ? dallocx(slab, slab_flags() | std::countr_zero(alignment)) : std::free(slab);
}

}  // namespace

const std::uintptr_t SmallBlocks::kSlabMask = ~(choose_slab_alignment() - 1);

std::size_t SmallBlocks::bytes_per_slab() {
  return ~kSlabMask < kUsualSlabAlignment ? kUsualSlabBytes : kLargeSlabBytes;
}

SmallBlocks::~SmallBlocks() {
  for (Slab* slab : open_) {
    if (slab == nullptr) continue;
    INVARIANT(slab->used == 0 && slab->next == nullptr);
    give_slab_back(slab, ~kSlabMask + 1);
    --slabs_;
  }
  INVARIANT(slabs_ == 0);
}

void SmallBlocks::add_slab(Slab*& open, std::size_t size) {
  void* memory = take_slab(~kSlabMask + 1, bytes_per_slab());
  if (memory == nullptr) allocation_failed();
  open =
      ::new (memory) Slab{.capacity = static_cast<std::uint16_t>((bytes_per_slab() - sizeof(Slab)) / size)};
  ++slabs_;
}

// The first slab is full.
void SmallBlocks::close(Slab*& open) {
  open = open->next;
  if (open != nullptr) open->previous = nullptr;
}

void SmallBlocks::reopen(Slab*& open, Slab* slab) {
  slab->next = open;
  slab->previous = nullptr;
  if (open != nullptr) open->previous = slab;
  open = slab;
}

void SmallBlocks::drop_if_spare(Slab*& open, Slab* slab) {
  if (slab->next == nullptr && slab->previous == nullptr) return;
  (slab->previous != nullptr ? slab->previous->next : open) = slab->next;
  if (slab->next != nullptr) slab->next->previous = slab->previous;
  give_slab_back(slab, ~kSlabMask + 1);
  --slabs_;
}

}  // namespace ringhold
