// SendWindow limits how many commands one link may have queued at a busy server. Further commands wait at
// their sender, where their deadlines do not run. The class is pure, and identifies commands by their
// consecutive numbers on the link.
//
// A slow reply reveals the server's speed, and sets the window to limits::kLinkQueueTime of work. A quick
// reply allows twice the queue length that it has passed through. So a link that has carried little traffic
// has a small window.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "cluster/upstream/limits.h"

namespace ringhold {

class SendWindow {
 public:
  // Describes the replies to commands that were sent together.
  struct Replies {
    std::uint64_t end;  // One more than the number of the last command that was answered.
    // The value of head() when the commands were sent.
    std::uint64_t head_when_sent;
    std::chrono::microseconds latency;
  };

  // Returns the number of the first command in the server's queue. Earlier commands are answered, or are
  // waiting for a lock.
  std::uint64_t head() const { return head_; }
  void advance_to(std::uint64_t number) { head_ = std::max(head_, number); }
  // Returns true if the command with this number may be sent now.
  bool admits(std::uint64_t number) const { return number < head_ + window_size_; }

  // Adjusts the window to the latency of these replies. Call this before advancing head() past them.
  void record(const Replies& replies) {
    if (replies.end <= head_) return;
    const auto queued = static_cast<std::int64_t>(replies.end - replies.head_when_sent);
    const auto size = replies.latency <= limits::kLinkQueueTime
                          ? std::max(window_size_, 2 * static_cast<std::uint64_t>(queued))
                          : static_cast<std::uint64_t>(queued * limits::kLinkQueueTime / replies.latency);
    window_size_ = std::clamp<std::uint64_t>(size, limits::kSendWindowMin, limits::kUpstreamQueueRequestsMax);
  }

 private:
  std::uint64_t head_ = 1;  // The number of the first command in the server's queue.
  std::uint64_t window_size_ = limits::kSendWindowInitial;  // The maximum number of commands in that queue.
};

}  // namespace ringhold
