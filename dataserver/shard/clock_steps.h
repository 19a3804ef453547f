// ClockSteps: decides when a cache's time follows a wall clock that was set back. Pure.
//
// It does so at once if the clock has returned to where it was before it jumped ahead. Otherwise the new time
// may be the wrong one, so it has to last for limits::kClockBehindPatience.
#pragma once

#include <optional>

#include "common/base/limits.h"
#include "common/reactor/clock.h"
#include "dataserver/store/time_step.h"

namespace ringhold {

class ClockSteps {
 public:
  struct Reading {
    MonoTime at;
    UnixMs time;  // the cache's
    UnixMs wall;
  };
  // Call it at intervals. Returns the step that is due, if any. After a step, begin with a new object.
  std::optional<TimeStep> on_reading(const Reading& now);
  // Whether the clock may have jumped ahead since the last reading, if the cache's time is `time` now.
  bool needs_reading(UnixMs time) const {
    return last_ && time - last_->time > limits::kClockSkewMax.count();
  }
  // When the clock last jumped ahead.
  std::optional<MonoTime> jumped_at() const { return jump_ ? std::optional(jump_->before.at) : std::nullopt; }

 private:
  struct Jump {
    Reading before;
    UnixMs landed_at;  // not later than the first time after it
  };

  std::optional<Reading> last_;
  std::optional<Jump> jump_;  // the last one ahead
  std::optional<MonoTime> behind_since_;
};

}  // namespace ringhold
