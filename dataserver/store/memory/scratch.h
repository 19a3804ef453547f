// Scratch: the memory that a command may still take for its intermediate results. A function that builds one
// stops when this is spent, and its caller then throws the result away.
#pragma once

#include <cstddef>
#include <cstdint>

namespace ringhold {

class Scratch {
 public:
  explicit Scratch(std::uint64_t bytes = UINT64_MAX) : left_(bytes) {}

  // Call it before the memory is allocated. False if it must not be, and from then on.
  bool take(std::uint64_t bytes) {
    is_spent_ = is_spent_ || bytes > left_;
    left_ -= is_spent_ ? left_ : bytes;
    return !is_spent_;
  }
  // For one more item of a vector, which holds its old and its doubled memory while it grows.
  template <typename Item>
  bool take_item(std::size_t own_bytes = 0) {
    return take(3 * sizeof(Item) + own_bytes);
  }
  bool is_spent() const { return is_spent_; }
  std::uint64_t left() const { return left_; }

 private:
  std::uint64_t left_;
  bool is_spent_ = false;
};

}  // namespace ringhold
