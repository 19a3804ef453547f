// PauseWatch notices that its loop has just stood still, because its process or machine was paused, or because
// one turn took as long. Whatever the loop was waiting for then deserves more time.
#pragma once

#include <chrono>

#include "common/base/limits.h"
#include "common/reactor/clock.h"

namespace ringhold {

namespace limits {
// Every loop has a turn each kPingInterval. So it has stood still if it has had none for this long.
inline constexpr auto kPausedAfter = kPingInterval * 3 / 2;
}  // namespace limits

class PauseWatch {
 public:
  explicit PauseWatch(const Clock& clock) : clock_(clock), busy_time_(clock.busy_time()) {}

  // Returns true if there was a pause since the last call. Call it about every limits::kPingInterval, or more
  // often, so that short turns do not add up to a pause.
  bool check() {
    const bool was_paused = has_unchecked_pause();
    if (was_paused) resumed_at_ = clock_.turn_time();
    busy_time_ = clock_.busy_time();
    return was_paused;
  }
  bool has_resumed_within(std::chrono::microseconds time) const {
    return has_unchecked_pause() || clock_.turn_time() < resumed_at_ + time;
  }

 private:
  bool has_unchecked_pause() const { return clock_.busy_time() - busy_time_ >= limits::kPausedAfter; }

  const Clock& clock_;
  std::chrono::microseconds busy_time_;  // Clock::busy_time() at the last check
  MonoTime resumed_at_ = MonoTime::min();
};

}  // namespace ringhold
