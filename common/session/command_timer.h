// CommandTimer: how long the commands of one connection take, for statistics and the slow log.
//
// Reading the clock takes a tenth of the time of a pipelined GET. So commands are timed together, up to
// limits::kCommandsTimedTogether of them, as long as the clock's tick stays the same: then none of them was
// slow. Each counts with an equal share of their time.
//
// A part of its session.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "common/base/limits.h"
#include "common/command/command_id.h"
#include "common/process/slowlog.h"
#include "common/reactor/clock.h"

namespace ringhold {

class ServerStats;

class CommandTimer {
 public:
  CommandTimer(const Clock& clock, ServerStats& stats, const Slowlog& slowlog)
      : clock_(clock), stats_(stats), slowlog_(slowlog) {}

  // Reads the clock: commands begin now.
  void begin();
  // A command has ended. Returns its microseconds if it may have been slow, else 0. kCount: it has only been
  // passed on, and is timed by whoever answers it.
  std::int64_t end(CommandId id) {
    ids_[ended_++] = id;
    if (!slowlog_.ignores_less_than(limits::kClockTickMax) || clock_.tick() != tick_) return end_slowly();
    if (ended_ == ids_.size()) settle();
    return 0;
  }
  // Counts the time of what has ended. Needed before somebody reads the statistics, and at the end.
  void settle();
  // When the clock was last read: after everything had arrived that was there at begin().
  MonoTime read_at() const { return read_at_; }

 private:
  std::int64_t read_clock();
  std::int64_t end_slowly();

  const Clock& clock_;
  ServerStats& stats_;
  const Slowlog& slowlog_;
  MonoTime read_at_{};
  MonoTime tick_{};
  std::size_t ended_ = 0;  // since then
  std::array<CommandId, limits::kCommandsTimedTogether> ids_{};
};

}  // namespace ringhold
