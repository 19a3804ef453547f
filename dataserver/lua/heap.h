// Heap allocates the memory of one Lua state, and enforces a limit on it.
//
// Lua 5.1 does not collect garbage when an allocation fails. It also schedules its next collection for when
// memory has doubled, which may be beyond the limit. So the heap tells its owner when to collect.
#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>

namespace ringhold::lua {

class Heap {
 public:
  // Lifts the limit while this object exists. Use it for work that needs little memory and must not fail.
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

  // Sets the memory limit. A value of 0 selects limits::script_memory_bytes_max.
  void set_bytes_max(std::size_t bytes) { bytes_max_ = bytes; }
  // Allocates, resizes or frees a block, as Lua requires of a lua_Alloc function.
  void* reallocate(void* block, std::size_t old_bytes, std::size_t bytes);
  std::size_t bytes() const { return bytes_; }

  // Returns the number of allocations that have been refused so far.
  std::size_t refusals() const { return refusals_; }

  // Returns true if an allocation was refused, or if half of the memory that was free after the last
  // collection has been used.
  bool is_collection_due() const;
  // Returns true if there is more garbage than a state should keep between scripts. The allowance is small,
  // because each tenant has its own state.
  bool has_much_garbage() const;
  void on_collected() {
    live_bytes_ = bytes_;
    has_refused_allocation_ = false;
  }
  // Records that any memory above `bytes` may have become garbage since the last collection.
  void expect_garbage_above(std::size_t bytes) { live_bytes_ = std::min(live_bytes_, bytes); }

 private:
  std::size_t bytes_max() const;

  std::size_t bytes_max_ = 0;
  std::size_t bytes_ = 0;
  std::size_t live_bytes_ = 0;  // An estimate of the memory that is not garbage.
  std::size_t refusals_ = 0;
  bool is_limited_ = true;
  bool has_refused_allocation_ = false;
};

}  // namespace ringhold::lua
