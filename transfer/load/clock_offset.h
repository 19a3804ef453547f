// ClockOffset: how far another machine's clock is ahead of this machine's. A reading takes time, so the
// offset is known only as a range.
#pragma once

#include "common/base/ids.h"
#include "transfer/base/limits.h"

namespace ringhold::transfer {

struct ClockOffset {
  // `shown` is what the other clock showed between the times `asked` and `answered` of this machine.
  static ClockOffset of(UnixMs shown, UnixMs asked, UnixMs answered) {
    return {shown - answered, shown - asked};
  }

  // Returns the milliseconds by which this clock is ahead of `other`, which are negative if it is behind.
  // Returns 0 if the clocks may agree within limits::kClockTolerance.
  UnixMs ahead_of(const ClockOffset& other) const {
    const UnixMs tolerance = limits::kClockTolerance.count();
    const bool may_agree = least - other.most <= tolerance && other.least - most <= tolerance;
    return may_agree ? 0 : (least + most - other.least - other.most) / 2;
  }
  // Like ahead_of(), for this machine's clock.
  UnixMs ahead() const { return ahead_of({}); }

  UnixMs least = 0;
  UnixMs most = 0;
};

}  // namespace ringhold::transfer
