// StepSize: decides how many pieces of keys one step of a move has. A step costs a round trip and a commit,
// however small it is, and a large one delays the clients of both shards. Pure.
#pragma once

#include <chrono>
#include <cstddef>

namespace ringhold {

class StepSize {
 public:
  // A step of `bytes` was answered after `took`. `is_behind`: it could not take all the changes that clients
  // had made.
  void record(std::size_t bytes, std::chrono::microseconds took, bool is_behind);
  std::size_t pieces() const { return pieces_; }
  // What the steps so far have shown to arrive well within limits::kFencePatience; one piece at the least.
  std::size_t quick_bytes() const;

 private:
  std::chrono::microseconds quickest_ = std::chrono::microseconds::max();
  std::size_t pieces_ = 1;
  std::size_t quick_bytes_ = 0;
};

}  // namespace ringhold
