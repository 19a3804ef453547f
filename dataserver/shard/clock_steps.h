// ClockSteps decides when a cache's time should follow a wall clock that was set back. It does no I/O.
//
// The time follows immediately if the clock has merely undone an earlier jump ahead. Otherwise the new time
// may be the wrong one, so the clock must stay behind for limits::kClockBehindTimeout first.
#pragma once

#include <optional>

#include "common/base/limits.h"
#include "common/reactor/clock.h"
#include "dataserver/store/keyspace/time_step.h"

namespace ringhold {

class ClockSteps {
 public:
  // The monotonic time, the cache's time and the wall time at one moment.
  struct Reading {
    MonoTime at;
    UnixMs time;  // The cache's time.
    UnixMs wall;
  };
  // Must be called periodically. Returns the correction of the cache's time that is due, if any. After making
  // the correction, the caller must replace this object with a new one.
  std::optional<TimeStep> on_reading(const Reading& now);
  // Returns true if the clock may have jumped ahead since the last reading. `time` is the cache's current
  // time.
  bool needs_reading(UnixMs time) const {
    return last_reading_ && time - last_reading_->time > limits::kClockSkewMax.count();
  }
  // Returns when the clock last jumped ahead, or nullopt if it has not jumped.
  std::optional<MonoTime> jumped_at() const {
    return last_jump_ ? std::optional(last_jump_->before.at) : std::nullopt;
  }

 private:
  struct Jump {
    // The last reading before the wall clock jumped ahead.
    Reading before;
    // A lower bound of the wall time immediately after the jump.
    UnixMs wall_after_jump;
  };

  std::optional<Reading> last_reading_;
  std::optional<Jump> last_jump_;  // The most recent jump ahead.
  // The time since which the wall clock has been behind the cache's time, or nullopt if it is not behind.
  std::optional<MonoTime> behind_since_;
};

}  // namespace ringhold
