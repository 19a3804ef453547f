// MicrosecondClock supplies the microseconds that TIME adds to a shard's time, which has only milliseconds.
//
// All commands of a batch, or of a cache's event-loop turn, have the same millisecond. But applications use
// TIME as a unique name, as in a sliding window of requests. So each reading is later than the one before.
// The readings are not replicated, and no key depends on them except through the writes of a script.
//
// The LocalShard owns the only instance.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "common/reactor/clock.h"

namespace ringhold {

class MicrosecondClock {
 public:
  explicit MicrosecondClock(const Clock& clock) : clock_(clock) {}

  // Returns the microseconds to add to `now`. They exceed 999 if the readings of a millisecond are used up.
  std::uint32_t read(UnixMs now) {
    const bool is_set_back = now < std::exchange(last_ms_, now);
    const std::int64_t reading = now * 1000 + clock_.wall_microseconds();
    last_us_ = is_set_back ? reading : std::max(reading, last_us_ + 1);
    return static_cast<std::uint32_t>(last_us_ - now * 1000);
  }

 private:
  const Clock& clock_;
  UnixMs last_ms_ = 0;
  std::int64_t last_us_ = 0;
};

}  // namespace ringhold
