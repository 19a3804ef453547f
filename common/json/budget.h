// Budget: the work and the memory that one command may spend on documents. Once one of them is spent, every
// function that takes the budget returns early, and its result means nothing.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "common/json/limits.h"

namespace ringhold::json {

class Budget {
 public:
  // Steps and matches run out on all replicas alike. Memory has a bound only where one server decides.
  enum class Lack : std::uint8_t { kNothing, kSteps, kMatches, kMemory };

  explicit Budget(std::uint64_t memory_bytes = UINT64_MAX) : bytes_(memory_bytes) {}

  // These return false if the budget is spent.
  bool step(std::uint64_t count) { return take(steps_, count, Lack::kSteps); }
  bool add_match() { return take(matches_, 1, Lack::kMatches); }
  bool hold(std::uint64_t bytes) { return take(bytes_, bytes, Lack::kMemory); }
  // For one more item of a vector, which holds its old and its doubled memory while it grows.
  template <typename Item>
  bool hold_item() {
    return hold(3 * sizeof(Item));
  }
  // For memory that was held only for a while.
  std::uint64_t bytes_left() const { return bytes_; }
  void restore_bytes(std::uint64_t bytes) { bytes_ = bytes; }
  // Leaves at most `count` steps. Returns the others, for give_back_steps().
  std::uint64_t set_aside_steps_above(std::uint64_t count) {
    const std::uint64_t others = steps_ - std::min(steps_, count);
    steps_ -= others;
    return others;
  }
  void give_back_steps(std::uint64_t count) { steps_ += count; }

  bool is_spent() const { return lack_ != Lack::kNothing; }
  Lack lack() const { return lack_; }

 private:
  bool take(std::uint64_t& left, std::uint64_t count, Lack lack) {
    if (count > left && !is_spent()) [[unlikely]]
      lack_ = lack;
    left -= count;
    return !is_spent();
  }

  std::uint64_t steps_ = limits::kPathStepsMax;
  std::uint64_t matches_ = limits::kPathMatchesMax;
  std::uint64_t bytes_;
  Lack lack_ = Lack::kNothing;
};

}  // namespace ringhold::json
