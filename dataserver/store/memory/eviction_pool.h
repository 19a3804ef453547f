// EvictionPool: the keys with the highest ranks among those that an EvictionSampler has met. It holds no
// address, so keys may change, move or disappear while they are in it.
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
    std::uint64_t rank = 0;  // when the key was met
    std::uint32_t slot = 0;
    std::uint32_t tag = 0;  // of the key's hash: see TagTable
  };

  // Whether there is room, or the rank is above the lowest in the pool.
  bool admits(std::uint64_t rank) const { return rank >= admitted_from_; }
  // Does nothing if the candidate is in the pool already. Precondition: admits(candidate.rank).
  [[gnu::noinline]] void add(const Candidate& candidate);
  // Removes the candidate with the highest rank. Of equal ranks, it is the one that was added first.
  std::optional<Candidate> take();

 private:
  std::array<Candidate, kSize> candidates_;  // the first size_, by rank: the highest last
  std::size_t size_ = 0;
  std::uint64_t admitted_from_ = 0;
};

}  // namespace ringhold
