// ClockSteps: decides when a cache's time follows a wall clock that was set back. Pure.
//
// It does so at once if the clock has returned to where it was before it jumped ahead. Otherwise the new time
// may be the wrong one, so it has to last for limits::kClockBehindPatience.
#pragma once

#include <optional>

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
  // Call it at intervals. Returns the step that is due, until a reading shows that it was taken.
  std::optional<TimeStep> on_reading(const Reading& now);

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
