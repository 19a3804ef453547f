// ShardClock: the time by which a shard's keys expire. It never goes back by itself: see LogClock.
// That of a cache is set back together with the times of its keys: see CacheShard::follow_clock.
#pragma once

#include <chrono>

#include "common/reactor/clock.h"
#include "dataserver/replica/log_clock.h"
#include "dataserver/store/time_step.h"

namespace ringhold {

class LongWork;
class Replica;

class ShardClock {
 public:
  ShardClock(Clock& clock, const LongWork& work, bool is_durable)
      : clock_(clock), work_(work), is_durable_(is_durable) {}
  // From now on the time continues that of the replica's log.
  void follow(const Replica* replica) { replica_ = replica; }

  // `now` is in this turn.
  UnixMs at(MonoTime now) {
    if (is_durable_) return of_log(now);
    // A cache uses the wall clock, until that is set back.
    const UnixMs wall = set_back_ms_ == 0 ? clock_.wall_ms() : wall_without_return();
    return latest_ = wall >= latest_ ? wall : log_clock_.read(latest_, {wall, wall}, now);
  }
  UnixMs turn_time() { return at(clock_.turn_time()); }
  UnixMs fresh() { return at(clock_.now()); }
  // Keys whose deadline is not after this may be removed: no command will meet them.
  UnixMs reclaim_time();
  // A cache's time goes on from `time`, or from the wall clock's if that is later.
  void set(UnixMs time) {
    latest_ = time;
    log_clock_ = {};
  }
  // The times of the cache's keys have been moved by `step`.
  void on_step(const TimeStep& step);
  // If a cache has followed a clock that was behind, its keys would expire when that clock returns. So its
  // time leaves this jump out, until the keys have been moved forward by as much. Normally 0.
  UnixMs withheld_ms() const { return withheld_ms_; }
  // How far the time is ahead of all clocks because one of them was wrong; normally 0.
  std::chrono::milliseconds ahead() const;
  // Logs when the time gets ahead of the clocks, and when that is over. For durable shards.
  void check_skew();

 private:
  UnixMs of_log(MonoTime now);
  UnixMs wall_without_return();

  Clock& clock_;
  const LongWork& work_;
  const bool is_durable_;
  const Replica* replica_ = nullptr;
  LogClock log_clock_;
  UnixMs latest_ = 0;       // that a cache has returned
  UnixMs set_back_ms_ = 0;  // by the steps that may have followed a wrong clock
  UnixMs withheld_ms_ = 0;
  MonoTime read_at_{};  // of `latest_`, while `set_back_ms_` is not 0
  bool is_ahead_ = false;
};

}  // namespace ringhold
