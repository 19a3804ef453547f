// AllocationPeak: the most memory that the program has held, beyond what it held when this was made. Only
// programs that link counted_allocation.cpp tell it anything. There is one at a time, and one thread.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace ringhold::sim {

class AllocationPeak {
 public:
  AllocationPeak() { active = this; }
  ~AllocationPeak() { active = nullptr; }
  AllocationPeak(const AllocationPeak&) = delete;
  AllocationPeak& operator=(const AllocationPeak&) = delete;

  std::size_t bytes() const { return static_cast<std::size_t>(peak_); }

  // For the allocator.
  static bool is_counting() { return active != nullptr; }
  // Address space that is only reserved makes no peak, until pages have moved there.
  static void add(std::int64_t bytes, bool is_usable = true) {
    if (active == nullptr) return;
    active->held_ += bytes;
    if (is_usable) active->peak_ = std::max(active->peak_, active->held_);
  }

 private:
  static inline AllocationPeak* active = nullptr;
  std::int64_t held_ = 0;
  std::int64_t peak_ = 0;
};

}  // namespace ringhold::sim
