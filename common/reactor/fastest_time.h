// FastestTime remembers the shortest duration of an operation in the last 5 to 10 seconds. A busy process makes
// most durations longer, so only the shortest tells whether the disk or the network is slow.
#pragma once

#include <algorithm>
#include <chrono>
#include <utility>

#include "common/reactor/clock.h"

namespace ringhold {

class FastestTime {
 public:
  void record(MonoTime began, MonoTime now) {
    constexpr std::chrono::seconds kPeriod{5};
    if (now >= period_ends_at_) {
      previous_ = std::exchange(current_, kUnknown);
      period_ends_at_ = now + kPeriod;
    }
    current_ = std::min(current_, now - began);
  }
  // Returns zero if nothing has been recorded.
  MonoTime::duration get() const {
    const MonoTime::duration fastest = std::min(current_, previous_);
    return fastest == kUnknown ? MonoTime::duration::zero() : fastest;
  }

 private:
  static constexpr MonoTime::duration kUnknown = MonoTime::duration::max();

  // The shortest duration in the current measuring period, and in the previous period.
  MonoTime::duration current_ = kUnknown;
  MonoTime::duration previous_ = kUnknown;
  MonoTime period_ends_at_{};
};

}  // namespace ringhold
