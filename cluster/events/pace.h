// Pace is a token bucket. It allows a burst of limits::kEventBurstMax actions, and then one action per
// interval.
#pragma once

#include <algorithm>
#include <chrono>

#include "cluster/events/limits.h"
#include "common/reactor/clock.h"

namespace ringhold::events {

class Pace {
 public:
  explicit Pace(std::chrono::milliseconds interval) : interval_(interval) {}

  // Takes a token for one action, and returns how long the action has to wait.
  std::chrono::microseconds take_token(MonoTime now) {
    paid_until_ = std::max(paid_until_, now) + interval_;
    return std::max(paid_until_ - now - limits::kEventBurstMax * interval_, std::chrono::microseconds(0));
  }

 private:
  std::chrono::microseconds interval_;
  MonoTime paid_until_{};
};

}  // namespace ringhold::events
