// StepSize decides how many pieces of keys go into one step of a slot migration, that is, one message to the
// target shard. Even the smallest step costs a round trip and a commit, while a large step delays the clients
// of both shards. The class is pure.
#pragma once

#include <chrono>
#include <cstddef>

namespace ringhold {

class StepSize {
 public:
  // Records that a message of `bytes` was answered after `took`. `is_behind` is true if the message could not
  // carry all the changes that clients had made.
  void record(std::size_t bytes, std::chrono::microseconds took, bool is_behind);
  // Returns how many pieces of keys the next message may carry.
  std::size_t pieces() const { return pieces_; }
  // Returns the size of a message that the target can be expected to accept quickly, judging by the messages
  // so far. Quickly means well within the time for which slots may stay frozen (limits::kFencePatience). The
  // result is at least the size of one piece of keys.
  std::size_t fast_step_bytes() const;

 private:
  std::chrono::microseconds fastest_round_trip_ = std::chrono::microseconds::max();
  std::size_t pieces_ = 1;           // See pieces().
  std::size_t fast_step_bytes_ = 0;  // See fast_step_bytes().
};

}  // namespace ringhold
