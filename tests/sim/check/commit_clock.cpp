#include "tests/sim/check/commit_clock.h"

#include <algorithm>

namespace ringhold::sim {

void CommitClock::observe(MonoTime now, std::span<const Log> logs) {
  if (now < ticks_.back() + round_trip_) return;
  // A new leader's log may be shorter.
  const auto is_behind = [this](const Log& log) {
    return log.committed < std::min(awaited_[log.shard], log.last);
  };
  if (std::any_of(logs.begin(), logs.end(), is_behind)) return;
  ticks_.push_back(now);
  for (const Log& log : logs) awaited_[log.shard] = log.last;
}

std::size_t CommitClock::ticks_since(MonoTime time) const {
  return static_cast<std::size_t>(ticks_.end() - std::upper_bound(ticks_.begin(), ticks_.end(), time));
}

}  // namespace ringhold::sim
