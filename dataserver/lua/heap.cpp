#include "dataserver/lua/heap.h"

#include <cstdlib>

#include "common/base/limits.h"

namespace ringhold::lua {

std::size_t Heap::bytes_max() const {
  return bytes_max_ != 0 ? bytes_max_ : limits::script_memory_bytes_max;
}

void* Heap::reallocate(void* block, std::size_t old_bytes, std::size_t bytes) {
  const std::size_t others = bytes_ - (block == nullptr ? 0 : old_bytes);
  if (bytes == 0) {
    std::free(block);
    bytes_ = others;
    expect_garbage_above(others);
    return nullptr;
  }
  const bool is_too_much = is_limited_ && bytes > old_bytes && others + bytes > bytes_max();
  void* const moved = is_too_much ? nullptr : std::realloc(block, bytes);
  if (moved == nullptr) {
    has_refused_allocation_ = true;
    ++refusals_;
  } else {
    bytes_ = others + bytes;
  }
  return moved;
}

bool Heap::is_collection_due() const {
  // A script that really needs all memory must not cause a collection for every few bytes.
  constexpr std::size_t kLeastPart = 16;
  const std::size_t limit = bytes_max();
  const std::size_t room = limit - std::min(limit, live_bytes_);
  return has_refused_allocation_ || bytes_ >= live_bytes_ + std::max(room / 2, limit / kLeastPart);
}

bool Heap::has_much_garbage() const {
  constexpr std::size_t kIdlePart = 64;
  return bytes_ >= 2 * live_bytes_ + bytes_max() / kIdlePart;
}

}  // namespace ringhold::lua
