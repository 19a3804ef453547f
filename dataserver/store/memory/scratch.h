// Scratch tracks the memory that a command may still use for intermediate results. A function that builds
// such a result stops when the budget is spent, and its caller then discards the result.
#pragma once

#include <cstddef>
#include <cstdint>

namespace ringhold {

class Scratch {
 public:
  explicit Scratch(std::uint64_t bytes = UINT64_MAX) : bytes_left_(bytes) {}

  // Must be called before the memory is allocated. Returns false if the budget is exceeded, and keeps
  // returning false from then on.
  bool take(std::uint64_t bytes) {
    is_spent_ = is_spent_ || bytes > bytes_left_;
    bytes_left_ -= is_spent_ ? bytes_left_ : bytes;
    return !is_spent_;
  }
  // Accounts for one more item of a vector. The item counts three times, because a growing vector holds its
  // old buffer and a buffer of twice that size.
  template <typename Item>
  bool take_item(std::size_t own_bytes = 0) {
    return take(3 * sizeof(Item) + own_bytes);
  }
  bool is_spent() const { return is_spent_; }
  std::uint64_t left() const { return bytes_left_; }

 private:
  std::uint64_t bytes_left_;
  bool is_spent_ = false;
};

}  // namespace ringhold
