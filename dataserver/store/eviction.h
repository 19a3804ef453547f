// Which keys go when memory is at its bound. Each policy is a rank, and costs no memory per key.
//
// A sweep goes round all keys in hash order, which says nothing about their rank, a few with each eviction;
// the highest that it has met lately stand in a small pool, and the highest of them goes. It is the sampling
// of Redis, with two differences: the samples lie beside each other, so that they cost few cache misses, and
// every key is met once per round, so that none is forgotten. Measured against exact LRU:
// tests/unit/store/eviction_test.cpp.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "common/base/database.h"
#include "common/base/eviction_policy.h"
#include "dataserver/store/scan_position.h"

namespace ringhold {

// Which keys may go, and in what order.
struct Evictable {
  EvictionPolicy policy = EvictionPolicy::kAllKeysLru;
  std::optional<Database> database = {};  // nullopt: all databases that the store does not spare
};

class EvictionPool {
 public:
  // Keys that are looked at for each that goes.
  static constexpr std::size_t kSamples = 16;
  static constexpr std::size_t kSize = 64;
  // Keys that are passed at most to find that many which may go.
  static constexpr std::size_t kLooks = 8 * kSamples;

  struct Candidate {
    std::uint64_t rank = 0;  // when it was met
    std::uint32_t last_used = 0;
    std::uint32_t slot = 0;
    HashOrder order;
  };

  // Keeps it if it ranks above one of those in the pool, or if there is room.
  void offer(const Candidate& candidate);
  // Takes the highest out; the caller sees whether it is still there and unused since.
  std::optional<Candidate> take();
  std::size_t size() const { return size_; }
  void clear() { size_ = 0; }

  EvictionPolicy policy = EvictionPolicy::kNone;  // of the ranks
  ScanPosition sweep;                             // where the sweep goes on

 private:
  std::array<Candidate, kSize> candidates_;  // the first size_, by rank: the highest last
  std::size_t size_ = 0;
};

}  // namespace ringhold
