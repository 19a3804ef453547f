#include "dataserver/store/memory/eviction_pool.h"

#include <algorithm>

namespace ringhold {

void EvictionPool::add(const Candidate& candidate) {
  Candidate* const begin = candidates_.data();
  Candidate* const end = begin + size_;
  Candidate* const at =
      std::partition_point(begin, end, [&](const Candidate& other) { return other.rank < candidate.rank; });
  for (const Candidate* other = at; other != end && other->rank == candidate.rank; ++other) {
    if (other->tag == candidate.tag && other->slot == candidate.slot) return;
  }
  if (size_ < kSize) {
    std::move_backward(at, end, end + 1);
    *at = candidate;
    ++size_;
  } else {  // Drop the candidate with the lowest rank.
    std::move(begin + 1, at, begin);
    *(at - 1) = candidate;
  }
  if (size_ == kSize) min_admitted_rank_ = begin->rank + 1;
}

std::optional<EvictionPool::Candidate> EvictionPool::take() {
  if (size_ == 0) return std::nullopt;
  min_admitted_rank_ = 0;
  return candidates_[--size_];
}

}  // namespace ringhold
