#include "dataserver/store/memory/small_blocks.h"

#include <sys/mman.h>
#include <unistd.h>

#include <cstdlib>
#include <new>

#include "common/base/check.h"
#include "dataserver/store/memory/jemalloc_api.h"

namespace ringhold {

namespace {

// Slabs have an arena of jemalloc's for themselves. Among other memory they would leave gaps, too small for
// the buffers that were there before, but in use: a fifth of all. With the page that jemalloc adds to each
// they are as large as their alignment, so beside each other they leave none.
int slab_flags() {
  static const int flags = [] {
    constexpr int kLgAlignment = 15;        // MALLOCX_LG_ALIGN
    constexpr int kNoThreadCache = 1 << 8;  // MALLOCX_TCACHE_NONE
    unsigned arena = 0;
    std::size_t length = sizeof(arena);
    INVARIANT(mallctl("arenas.create", &arena, &length, nullptr, 0) == 0);
    return kLgAlignment | kNoThreadCache | static_cast<int>((arena + 1) << 20U);  // MALLOCX_ARENA
  }();
  return flags;
}

void* take_slab(std::size_t alignment, std::size_t bytes) {
  if (mallocx != nullptr) return mallocx(bytes, slab_flags());
  void* memory = nullptr;
  return posix_memalign(&memory, alignment, bytes) == 0 ? memory : nullptr;
}

// A jemalloc that was built for pages of 64 KB, as Debian's for arm64 is, puts two slabs into one of its
// pages, and keeps the page until both are free. If the kernel's pages are smaller, one slab can be released
// alone.
bool must_release_slab_pages(std::size_t alignment) {
  std::size_t page_bytes = 0;
  std::size_t length = sizeof(page_bytes);
  return mallctl != nullptr && mallctl("arenas.page", &page_bytes, &length, nullptr, 0) == 0 &&
         page_bytes > alignment && static_cast<std::size_t>(::sysconf(_SC_PAGESIZE)) <= alignment;
}

void give_slab_back(void* slab, std::size_t alignment) {
  static const bool releases_pages = must_release_slab_pages(alignment);
  if (releases_pages) static_cast<void>(::madvise(slab, alignment, MADV_DONTNEED));
  mallocx != nullptr ? dallocx(slab, slab_flags()) : std::free(slab);
}

}  // namespace

SmallBlocks::~SmallBlocks() {
  for (Slab* slab : open_) {
    if (slab == nullptr) continue;
    INVARIANT(slab->used == 0 && slab->next == nullptr);
    give_slab_back(slab, kSlabAlignment);
    --slabs_;
  }
  INVARIANT(slabs_ == 0);
}

void SmallBlocks::add_slab(Slab*& open, std::size_t size) {
  void* memory = take_slab(kSlabAlignment, kSlabBytes);
  if (memory == nullptr) allocation_failed();
  open = ::new (memory) Slab{.capacity = static_cast<std::uint16_t>((kSlabBytes - sizeof(Slab)) / size)};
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
  give_slab_back(slab, kSlabAlignment);
  --slabs_;
}

}  // namespace ringhold
