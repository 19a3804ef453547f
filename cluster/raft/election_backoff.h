// ElectionBackoff computes how much a shard lengthens its election timeout after elections that turned out to
// be unnecessary, for example on a machine that is short of CPU. The class is pure.
//
// The first unnecessary election adds little, because a leader that was only paused for a moment looks the
// same. Each further election triples the extra time, and each quiet period undoes one increase. The leader
// keeps the value and sends it with its heartbeats, so the next leader continues from that value.
#pragma once

#include <algorithm>
#include <chrono>

#include "common/reactor/clock.h"

namespace ringhold::raft {

class ElectionBackoff {
 public:
  static constexpr std::chrono::milliseconds kFirstStep{75};
  static constexpr int kFactor = 3;
  static constexpr std::chrono::seconds kQuietPeriod{30};

  explicit ElectionBackoff(std::chrono::microseconds extra_max) : extra_max_(extra_max) {}

  std::chrono::microseconds extra() const { return extra_; }
  void lengthen(MonoTime now) { set(std::max<std::chrono::microseconds>(extra_ * kFactor, kFirstStep), now); }
  void shorten_if_quiet(MonoTime now) {
    if (now - changed_at_ >= kQuietPeriod)
      set(extra_ > kFirstStep ? extra_ / kFactor : std::chrono::microseconds(0), now);
  }
  void set(std::chrono::microseconds extra, MonoTime now) {
    extra_ = std::min(extra, extra_max_);
    changed_at_ = now;
  }

 private:
  std::chrono::microseconds extra_max_;
  std::chrono::microseconds extra_{0};
  MonoTime changed_at_;
};

}  // namespace ringhold::raft
