#include "common/base/large_bytes.h"

#include <sys/mman.h>

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <utility>

#include "common/base/check.h"
#include "common/base/copy_bytes.h"

namespace ringhold {

namespace {

constexpr std::size_t kHugePageBytes = 2 * limits::kMiB;

// New memory that begins `offset` behind the beginning of a huge page.
char* map_at(std::size_t offset, std::size_t bytes, int protection) {
  void* room = ::mmap(nullptr, bytes + kHugePageBytes, protection, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (room == MAP_FAILED) allocation_failed();
  char* memory = static_cast<char*>(room);
  const std::size_t before = (offset - reinterpret_cast<std::uintptr_t>(memory)) % kHugePageBytes;
  pages::unmap(memory, before);
  pages::unmap(memory + before + bytes, kHugePageBytes - before);
  return memory + before;
}

}  // namespace

namespace pages {

char* map(std::size_t bytes) {
  char* memory = map_at(0, bytes, PROT_READ | PROT_WRITE);
  // One fault then does for 2 MiB instead of 4 KiB. A kernel without huge pages refuses: small ones will do.
  static_cast<void>(::madvise(memory, bytes, MADV_HUGEPAGE));
  return memory;
}

// From and to the same place within a huge page, the kernel moves 2 MiB at once.
char* remap(char* memory, std::size_t old_bytes, std::size_t new_bytes) {
  if (::mremap(memory, old_bytes, new_bytes, 0) != MAP_FAILED) return memory;
  char* place = map_at(reinterpret_cast<std::uintptr_t>(memory) % kHugePageBytes, new_bytes, PROT_NONE);
  void* moved = ::mremap(memory, old_bytes, new_bytes, MREMAP_MAYMOVE | MREMAP_FIXED, place);
  if (moved == MAP_FAILED) allocation_failed();
  return place;
}

char* move_content(char* memory, std::size_t bytes) {
  char* place = map_at(reinterpret_cast<std::uintptr_t>(memory) % kHugePageBytes, bytes, PROT_NONE);
  constexpr int kFlags = MREMAP_MAYMOVE | MREMAP_FIXED | MREMAP_DONTUNMAP;
  if (::mremap(memory, bytes, bytes, kFlags, place) != MAP_FAILED) return place;
  unmap(place, bytes);
  return nullptr;
}

void unmap(char* memory, std::size_t bytes) {
  if (bytes > 0) INVARIANT(::munmap(memory, bytes) == 0);
}

}  // namespace pages

LargeBytes::LargeBytes(std::size_t size)
    : mapped_(pages::round_up(std::max<std::size_t>(size, 1))), size_(size) {
  base_ = pages::map(mapped_);
}

LargeBytes LargeBytes::copy_of(std::string_view bytes) {
  LargeBytes copy(bytes.size());
  copy_bytes(copy.base_, bytes);
  return copy;
}

LargeBytes LargeBytes::adopt(char* pages, std::size_t mapped, std::string_view content,
                             const char* readable_end) {
  LargeBytes bytes;
  bytes.base_ = pages;
  bytes.begin_ = static_cast<std::size_t>(content.data() - pages);
  bytes.size_ = content.size();
  bytes.written_ = static_cast<std::size_t>(readable_end - pages);
  bytes.mapped_ = pages::round_up(bytes.written_);
  // The rest of the last page was written to, perhaps.
  std::memset(pages + bytes.written_, 0, bytes.mapped_ - bytes.written_);
  pages::unmap(pages + bytes.mapped_, mapped - bytes.mapped_);
  return bytes;
}

LargeBytes::~LargeBytes() {
  pages::unmap(base_, mapped_);
}

LargeBytes::LargeBytes(LargeBytes&& other) noexcept
    : base_(std::exchange(other.base_, nullptr)),
      mapped_(std::exchange(other.mapped_, 0)),
      begin_(std::exchange(other.begin_, 0)),
      size_(std::exchange(other.size_, 0)),
      written_(std::exchange(other.written_, 0)) {}

LargeBytes& LargeBytes::operator=(LargeBytes&& other) noexcept {
  std::swap(base_, other.base_);
  std::swap(mapped_, other.mapped_);
  std::swap(begin_, other.begin_);
  std::swap(size_, other.size_);
  std::swap(written_, other.written_);
  return *this;
}

void LargeBytes::grow(std::size_t size) {
  INVARIANT(size >= size_ && base_ != nullptr);
  const std::size_t end = begin_ + size_;
  if (size > size_ && written_ > end) std::memset(base_ + end, 0, std::exchange(written_, 0) - end);
  if (size > capacity()) {
    // What grows will grow again: moving its pages costs something, too.
    const std::size_t wanted = pages::round_up(begin_ + size + limits::kMiB);
    base_ = pages::remap(base_, mapped_, wanted);
    mapped_ = wanted;
  }
  size_ = size;
}

bool LargeBytes::release_some(std::size_t& steps) {
  const auto base = reinterpret_cast<std::uintptr_t>(base_);
  const std::size_t wanted = std::min(mapped_ / kStepBytes, steps) * kStepBytes;
  // To give back a part of a huge page, the kernel has to split it first.
  const std::uintptr_t end = (base + mapped_ - wanted) / kHugePageBytes * kHugePageBytes;
  const std::size_t left = wanted == 0 ? mapped_ : std::max(end, base) - base;
  steps -= std::min(steps, (mapped_ - left) / kStepBytes);
  pages::unmap(base_ + left, mapped_ - left);
  mapped_ = left;
  if (mapped_ > 0) return false;
  base_ = nullptr;
  begin_ = size_ = 0;
  return true;
}

}  // namespace ringhold
