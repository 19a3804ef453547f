#include "dataserver/shard/shard_clock.h"

#include <algorithm>
#include <utility>

#include "common/base/bug.h"
#include "common/base/log.h"
#include "dataserver/replica/replica.h"
#include "dataserver/scripts/long_work.h"
#include "dataserver/shard/limits.h"

namespace ringhold {

UnixMs ShardClock::log_time_at(MonoTime now) {
  const UnixMs in_turn =
      std::chrono::duration_cast<std::chrono::milliseconds>(now - clock_.turn_time()).count();
  if (replica_ == nullptr) return clock_.wall_ms() + in_turn;
  const raft_io::WallTime wall = replica_->wall_time();
  const UnixMs time =
      log_clock_.read(replica_->log_time(), {wall.earliest + in_turn, wall.latest + in_turn}, now);
  return broken("wrong-time-kept") ? latest_time_ = std::max(latest_time_, time) : time;
}

UnixMs ShardClock::wall_time_without_jump() {
  using std::chrono::milliseconds;
  // The cache's time ran slower while the cache waited to follow the clock, so it was set back by less than
  // the clock was. The margin covers that difference.
  constexpr auto kMargin =
      milliseconds(limits::kClockBehindTimeout) / kLogClockLosesPart + limits::kClockSkewMax;
  const MonoTime now = clock_.turn_time();
  const UnixMs jumped =
      clock_.wall_ms() - latest_time_ - (now - std::exchange(read_at_, now)) / milliseconds(1);
  if (withheld_ms_ == 0 && jumped > std::max<UnixMs>(set_back_ms_ / 2, limits::kClockSkewMax.count()))
    withheld_ms_ = std::min<UnixMs>(jumped, set_back_ms_ + kMargin.count());
  return clock_.wall_ms() - withheld_ms_;
}

void ShardClock::on_step(const TimeStep& step) {
  set(step.to);
  if (step.wrong_since == 0) set_back_ms_ = std::max<UnixMs>(set_back_ms_ + step.from - step.to, 0);
  withheld_ms_ = 0;
  read_at_ = clock_.turn_time();
}

UnixMs ShardClock::reclaim_time() {
  // No key expires while a script runs.
  if (work_.is_busy()) return 0;
  return replica_ == nullptr || broken("reclaimed-by-clock") ? turn_time() : replica_->reclaim_time();
}

std::chrono::milliseconds ShardClock::ahead() const {
  if (is_durable_) return log_clock_.ahead();
  return std::chrono::milliseconds(std::max<UnixMs>(latest_time_ - clock_.wall_ms(), 0));
}

void ShardClock::check_skew() {
  turn_time();
  const bool is_ahead = ahead() > limits::kClockSkewMax / (is_ahead_of_clocks_ ? 2 : 1);
  if (std::exchange(is_ahead_of_clocks_, is_ahead) == is_ahead) return;
  if (!is_ahead) return log::info("the time by which keys expire agrees with the clock again");
  const auto hours = std::chrono::duration_cast<std::chrono::hours>(ahead() * kLogClockLosesPart);
  log::warn(
      "the time by which keys expire is {} ms ahead of the clock, because a clock was wrong; it cannot go "
      "back and will run slower for about {} h; until then, keys with an expiry date expire too early",
      ahead().count(), hours.count() + 1);
}

}  // namespace ringhold
