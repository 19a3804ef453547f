// SendWindow: how many commands one link may have queued at a busy server. Further ones wait at their sender,
// where their deadlines do not run. Pure; commands are known by their consecutive numbers on the link.
//
// A slow reply shows the server's pace, and sets the window to limits::kLinkQueueTime of work. A quick
// reply allows twice the queue that it has passed, so a link that has carried little has a small window.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "cluster/upstream/limits.h"

namespace ringhold {

class SendWindow {
 public:
  struct Replies {
    std::uint64_t end;  // the number after the last of them
    std::uint64_t head_when_sent;
    std::chrono::microseconds latency;
  };

  // The first command in the server's queue. Earlier ones are answered, or wait for a lock.
  std::uint64_t head() const { return head_; }
  void advance_to(std::uint64_t number) { head_ = std::max(head_, number); }
  bool admits(std::uint64_t number) const { return number < head_ + size_; }

  // Call it before the head advances over them.
  void record(const Replies& replies) {
    if (replies.end <= head_) return;
    const auto queued = static_cast<std::int64_t>(replies.end - replies.head_when_sent);
    const auto size = replies.latency <= limits::kLinkQueueTime
                          ? std::max(size_, 2 * static_cast<std::uint64_t>(queued))
                          : static_cast<std::uint64_t>(queued * limits::kLinkQueueTime / replies.latency);
    size_ = std::clamp<std::uint64_t>(size, limits::kSendWindowMin, limits::kUpstreamQueueRequestsMax);
  }

 private:
  std::uint64_t head_ = 1;
  std::uint64_t size_ = limits::kSendWindowInitial;
};

}  // namespace ringhold
