// ShardClock supplies the time against which a shard's keys expire. This time never goes back by itself (see
// LogClock). A cache's time can be set back, but only together with the expiry times of its keys (see
// CacheShard::follow_clock).
#pragma once

#include <chrono>

#include "common/reactor/clock.h"
#include "dataserver/replica/log_clock.h"
#include "dataserver/store/keyspace/time_step.h"

namespace ringhold {

class LongWork;
class Replica;

class ShardClock {
 public:
  ShardClock(Clock& clock, const LongWork& work, bool is_durable)
      : clock_(clock), work_(work), is_durable_(is_durable) {}
  // From now on, the time continues from the time of the replica's log.
  void follow(const Replica* replica) { replica_ = replica; }

  // Returns the shard's time at `now`, which must be within the current event-loop turn.
  UnixMs at(MonoTime now) {
    if (is_durable_) return log_time_at(now);
    // A cache uses the wall clock, except while the wall clock is behind a time that was already returned.
    const UnixMs wall = set_back_ms_ == 0 ? clock_.wall_ms() : wall_time_without_jump();
    return latest_time_ = wall >= latest_time_ ? wall : log_clock_.read(latest_time_, {wall, wall}, now);
  }
  // Returns the shard's time at the beginning of this event-loop turn.
  UnixMs turn_time() { return at(clock_.turn_time()); }
  // Returns the shard's time from a new reading of the clock.
  UnixMs fresh() { return at(clock_.now()); }
  // Returns the time up to which expired keys may be removed, because no future command can see them.
  UnixMs reclaim_time();
  // Makes a cache's time continue from `time`, or from the wall clock if that is later.
  void set(UnixMs time) {
    latest_time_ = time;
    log_clock_ = {};
  }
  // Must be called after the expiry times of a cache's keys have been moved by `step`.
  void on_step(const TimeStep& step);
  // Returns how much of a forward jump of the wall clock the cache's time ignores for now. This is normally
  // 0. Suppose that the clock was wrongly set back, and the cache has followed it. Correcting the clock would
  // then make keys expire early. So the cache ignores the jump until it has moved its expiry times forward by
  // the same amount.
  UnixMs withheld_ms() const { return withheld_ms_; }
  // Returns how far the shard's time is ahead of all clocks because one clock was wrong. This is normally 0.
  std::chrono::milliseconds ahead() const;
  // Logs when the shard's time gets ahead of the clocks, and when it is back in step. Durable shards only.
  void check_skew();

 private:
  UnixMs log_time_at(MonoTime now);
  UnixMs wall_time_without_jump();

  Clock& clock_;
  const LongWork& work_;
  const bool is_durable_;
  const Replica* replica_ = nullptr;
  LogClock log_clock_;
  // The latest time that at() has returned for a cache.
  UnixMs latest_time_ = 0;
  // The total by which the cache's time has been set back, perhaps because of a wrong wall clock.
  UnixMs set_back_ms_ = 0;
  // The part of a forward jump of the wall clock that the cache's time ignores. See withheld_ms().
  UnixMs withheld_ms_ = 0;
  // When `latest_time_` was read. Maintained only while `set_back_ms_` is not 0.
  MonoTime read_at_{};
  bool is_ahead_of_clocks_ = false;
};

}  // namespace ringhold
