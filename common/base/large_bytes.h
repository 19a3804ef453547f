// LargeBytes: memory for one large run of bytes, taken from the kernel page by page.
//
// It grows without being copied (the kernel moves pages, not bytes), uses no memory where nothing was
// written, and is freed in pieces, so that no single operation on 500 MB takes long. Moving it is free. If
// the machine runs out of memory, the process ends, as with any allocation.
#pragma once

#include <cstddef>
#include <string_view>

#include "common/base/limits.h"

namespace ringhold {

// Memory of whole pages; sizes are multiples of kPageBytes.
namespace pages {
// A multiple of every supported kernel's page (4, 16 or 64 KiB). It is a constant so that a value counts as
// the same memory on every replica.
inline constexpr std::size_t kPageBytes = 64 * limits::kKiB;
constexpr std::size_t round_up(std::size_t bytes) {
  return (bytes + kPageBytes - 1) / kPageBytes * kPageBytes;
}
// Zero.
char* map(std::size_t bytes);
// Keeps the content; new memory is zero. The address may change, but not when shrinking.
char* remap(char* memory, std::size_t old_bytes, std::size_t new_bytes);
// Moves the content to new pages and returns their address; the old ones are zero afterwards. Null if the
// kernel does not support it (Linux before 5.7).
char* move_content(char* memory, std::size_t bytes);
// Can also unmap the end or any other part of a mapping.
void unmap(char* memory, std::size_t bytes);
}  // namespace pages

class LargeBytes {
 public:
  LargeBytes() = default;
  // `size` bytes, all zero.
  explicit LargeBytes(std::size_t size);
  static LargeBytes copy_of(std::string_view bytes);
  // Takes ownership of `mapped` bytes of pages, with `content` as the content. Bytes after it remain readable
  // up to `readable_end` until the content grows; pages after that are freed.
  static LargeBytes adopt(char* pages, std::size_t mapped, std::string_view content,
                          const char* readable_end);
  ~LargeBytes();
  LargeBytes(LargeBytes&& other) noexcept;
  LargeBytes& operator=(LargeBytes&& other) noexcept;
  LargeBytes(const LargeBytes&) = delete;
  LargeBytes& operator=(const LargeBytes&) = delete;

  std::string_view view() const { return {base_ + begin_, size_}; }
  char* data() { return base_ + begin_; }
  std::size_t size() const { return size_; }
  bool empty() const { return base_ == nullptr; }
  // The memory in bytes; whole pages.
  std::size_t mapped() const { return mapped_; }
  // The size that it can reach without moving.
  std::size_t capacity() const { return mapped_ - begin_; }

  // Keeps the content; new bytes are zero. The address may change. Precondition: size >= size(), and it has
  // memory.
  void grow(std::size_t size);
  // Frees kStepBytes from the end for each of `steps`, or up to 2 MiB more, and subtracts the steps taken.
  // After the first call, only this function may be used. True once nothing is left.
  static constexpr std::size_t kStepBytes = 4 * limits::kKiB;
  bool release_some(std::size_t& steps);

 private:
  char* base_ = nullptr;
  std::size_t mapped_ = 0;
  std::size_t begin_ = 0;  // of the content
  std::size_t size_ = 0;
  std::size_t written_ = 0;  // bytes after the content may be non-zero up to here
};

// The owner of memory that contains arguments. It can hand on that memory, so that a large value need not be
// copied.
class BytesOwner {
 public:
  virtual ~BytesOwner() = default;
  // Empty if the bytes must be copied.
  virtual LargeBytes take(std::string_view bytes) = 0;
};

}  // namespace ringhold
