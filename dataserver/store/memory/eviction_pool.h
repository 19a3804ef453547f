// EvictionPool holds the keys with the highest eviction ranks that an EvictionSampler has seen. It stores no
// pointers, so keys may change, move or disappear while they are in the pool.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

namespace ringhold {

class EvictionPool {
 public:
  static constexpr std::size_t kSize = 128;

  struct Candidate {
    std::uint64_t rank = 0;  // The key's rank when it was sampled.
    std::uint32_t slot = 0;
    std::uint32_t tag = 0;  // The high bits of the key's hash, by which the key is found again. See TagTable.
  };

  // Returns true if the pool has room, or if `rank` is above the lowest rank in the pool.
  bool admits(std::uint64_t rank) const { return rank >= min_admitted_rank_; }
  // Does nothing if the candidate is in the pool already. Precondition: admits(candidate.rank).
  [[gnu::noinline]] void add(const Candidate& candidate);
  // Removes and returns the candidate with the highest rank. Among equal ranks, the oldest candidate is
  // chosen.
  std::optional<Candidate> take();

 private:
  // The first `size_` elements are in use, sorted by ascending rank.
  std::array<Candidate, kSize> candidates_;
  std::size_t size_ = 0;
  std::uint64_t min_admitted_rank_ = 0;
};

}  // namespace ringhold
