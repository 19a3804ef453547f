// DigestHistory holds the digests (StateMachine::digest) of the last limits::digests_kept applied entries.
//
// The digest of a range is the sum of the digests of its entries. So it does not depend on earlier entries,
// and neither the log nor a snapshot has to store a digest.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "cluster/raft_io/check_messages.h"
#include "common/base/limits.h"

namespace ringhold::raft_io {

class DigestHistory {
 public:
  // Called when the state was loaded from a snapshot whose last entry is `index`.
  void restart(raft::LogIndex index) {
    prefix_sums_.assign(1, 0);
    loaded_at_ = last_ = index;
  }
  // Adds the digest of the entry after last(). A gap or a missing digest restarts the history.
  void add(raft::LogIndex index, std::optional<std::uint64_t> digest) {
    if (!digest || index != last_.next()) return restart(index);
    last_ = index;
    prefix_sums_.push_back(prefix_sums_.back() + *digest);
    if (prefix_sums_.size() > limits::digests_kept + 1) prefix_sums_.pop_front();
  }

  std::optional<std::uint64_t> of(const EntryRange& range) const {
    if (range.after < known_after() || range.last > last_ || range.after > range.last) return std::nullopt;
    return sum_up_to(range.last) - sum_up_to(range.after);
  }
  raft::LogIndex known_after() const { return {last_.value - (prefix_sums_.size() - 1)}; }
  raft::LogIndex last() const { return last_; }
  raft::LogIndex loaded_at() const { return loaded_at_; }

 private:
  std::uint64_t sum_up_to(raft::LogIndex index) const {
    return prefix_sums_[index.value - known_after().value];
  }

  std::deque<std::uint64_t> prefix_sums_ = {
      0};  // Prefix sums: one for known_after(), and one for each later entry.
  raft::LogIndex last_;
  raft::LogIndex loaded_at_;
};

}  // namespace ringhold::raft_io
