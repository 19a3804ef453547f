#include "common/session/command_timer.h"

#include <algorithm>
#include <utility>

#include "common/process/stats.h"

namespace ringhold {

void CommandTimer::begin() {
  settle();
  read_clock();
}

std::int64_t CommandTimer::read_clock() {
  const MonoTime before = read_at_;
  read_at_ = clock_.now();
  tick_ = clock_.tick();
  return std::max<std::int64_t>((read_at_ - before).count(), 0);
}

// The other commands ended within a tick, so it is the last one that took long.
std::int64_t CommandTimer::end_slowly() {
  const std::int64_t usec = read_clock();
  for (std::size_t i = 0; i + 1 < ended_; ++i) stats_.record_time(ids_[i], 0);
  stats_.record_time(ids_[ended_ - 1], static_cast<std::uint64_t>(usec));
  ended_ = 0;
  return usec;
}

void CommandTimer::settle() {
  if (ended_ == 0) return;
  const auto usec = static_cast<std::uint64_t>(read_clock());
  const std::size_t count = std::exchange(ended_, 0);
  const std::uint64_t share = usec / count;
  const std::uint64_t rest = usec % count;
  for (std::size_t i = 0; i < count; ++i) stats_.record_time(ids_[i], share + (i < rest ? 1 : 0));
}

}  // namespace ringhold
