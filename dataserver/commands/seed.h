// Seed: the seed of a command's random picks.
//
// Few commands need one, and a random number costs as much as a look-up, so it is only drawn when a command
// asks for it.
#pragma once

#include <cstdint>
#include <utility>

#include "common/reactor/clock.h"

namespace ringhold {

class Seed {
 public:
  // For commands in a shard's log, where all replicas must pick the same.
  // NOLINTNEXTLINE(google-explicit-constructor): a seed is a number
  Seed(std::uint64_t value) : value_(value) {}
  // `rng` must outlive the seed.
  explicit Seed(Rng& rng) : rng_(&rng) {}

  // Whether it is yet to be drawn, so that no other server has to pick the same.
  bool is_free() const { return rng_ != nullptr; }
  // Returns the same value each time.
  std::uint64_t value() {
    if (rng_ != nullptr) value_ = std::exchange(rng_, nullptr)->next();
    return value_;
  }
  // Makes the seed of a command within this command.
  Seed split() {
    if (rng_ == nullptr) ++value_;
    return *this;
  }

 private:
  std::uint64_t value_ = 0;
  Rng* rng_ = nullptr;  // null: the value is known
};

}  // namespace ringhold
