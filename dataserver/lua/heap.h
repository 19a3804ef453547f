// Heap: the memory of one state of Lua, within a limit.
//
// Lua 5.1 does not collect garbage when an allocation fails, and plans its next collection for twice the size
// of what is alive, which may lie beyond the limit. So the heap says when its owner has to collect.
#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>

namespace ringhold::lua {

class Heap {
 public:
  // Lifts the limit during its life, for work that needs little memory and must not fail.
  class Unlimited {
   public:
    explicit Unlimited(Heap& heap) : heap_(heap), was_limited_(std::exchange(heap.is_limited_, false)) {}
    ~Unlimited() { heap_.is_limited_ = was_limited_; }
    Unlimited(const Unlimited&) = delete;
    Unlimited& operator=(const Unlimited&) = delete;

   private:
    Heap& heap_;
    bool was_limited_;
  };

  // 0: limits::kScriptMemoryBytesMax.
  void set_bytes_max(std::size_t bytes) { bytes_max_ = bytes; }
  // The contract of lua_Alloc.
  void* reallocate(void* block, std::size_t old_bytes, std::size_t bytes);
  std::size_t bytes() const { return bytes_; }

  // True after a refused allocation, and once half of the room that the last collection left is used.
  bool is_collection_due() const;
  // Whether there is more garbage than a state may keep between scripts. Each tenant has a state.
  bool has_much_garbage() const;
  void on_collected() {
    live_bytes_ = bytes_;
    has_refused_ = false;
  }
  // Whatever exceeds `bytes` may have become garbage since the last collection.
  void expect_garbage_above(std::size_t bytes) { live_bytes_ = std::min(live_bytes_, bytes); }

 private:
  std::size_t bytes_max() const;

  std::size_t bytes_max_ = 0;
  std::size_t bytes_ = 0;
  std::size_t live_bytes_ = 0;  // an estimate
  bool is_limited_ = true;
  bool has_refused_ = false;
};

}  // namespace ringhold::lua
