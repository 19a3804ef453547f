// Budget: the work and memory that one command may spend on JSON documents. Once any part of the budget is
// exhausted, every function that takes the budget returns early, and its result is meaningless.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "common/json/limits.h"

namespace ringhold::json {

class Budget {
 public:
  // The resource that ran out. Steps, which are units of work (limits.h), and matches run out at the same
  // point on all replicas. Memory is limited only where a single server decides the command's outcome.
  enum class Shortage : std::uint8_t { kNothing, kSteps, kMatches, kMemory };

  explicit Budget(std::uint64_t memory_bytes = UINT64_MAX) : bytes_left_(memory_bytes) {}

  // These functions charge the budget, and return false if it is exhausted.
  bool step(std::uint64_t count) { return charge(steps_left_, count, Shortage::kSteps); }
  bool add_match() { return charge(matches_left_, 1, Shortage::kMatches); }
  bool hold(std::uint64_t bytes) { return charge(bytes_left_, bytes, Shortage::kMemory); }
  // Charges for one more item in a vector. A growing vector holds both its old and its doubled buffer, so
  // each item counts three times.
  template <typename Item>
  bool hold_item() {
    return hold(3 * sizeof(Item));
  }
  // To release temporary memory, save bytes_left() and later pass it to restore_bytes().
  std::uint64_t bytes_left() const { return bytes_left_; }
  void restore_bytes(std::uint64_t bytes) { bytes_left_ = bytes; }
  // Reduces the remaining steps to at most `count`. Returns the number of steps removed, which
  // give_back_steps() restores.
  std::uint64_t set_aside_steps_above(std::uint64_t count) {
    const std::uint64_t others = steps_left_ - std::min(steps_left_, count);
    steps_left_ -= others;
    return others;
  }
  void give_back_steps(std::uint64_t count) { steps_left_ += count; }

  bool is_spent() const { return shortage_ != Shortage::kNothing; }
  Shortage shortage() const { return shortage_; }

 private:
  bool charge(std::uint64_t& left, std::uint64_t count, Shortage shortage) {
    if (count > left && !is_spent()) [[unlikely]]
      shortage_ = shortage;
    left -= count;
    return !is_spent();
  }

  std::uint64_t steps_left_ = limits::kPathStepsMax;
  std::uint64_t matches_left_ = limits::kPathMatchesMax;
  std::uint64_t bytes_left_;
  Shortage shortage_ = Shortage::kNothing;
};

}  // namespace ringhold::json
