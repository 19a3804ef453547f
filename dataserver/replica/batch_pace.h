// BatchPace decides whether a leader proposes the next batch while earlier batches are not committed yet.
//
// Every batch costs each replica a message and a disk sync, however small the batch is. If commits are fast,
// waiting for the previous commit loses little time and saves much CPU. If even the fastest commits are slow,
// the time is spent in the disks or the network, so batches should overlap. The class does no I/O.
#pragma once

#include <chrono>
#include <cstddef>

#include "common/reactor/clock.h"

namespace ringhold {

class BatchPace {
 public:
  void record_commit(MonoTime proposed_at, MonoTime now);
  // Returns true if another batch may be proposed. `in_flight` batches have not been applied yet, and the
  // newest of them was proposed `age` ago.
  bool may_overlap(std::size_t in_flight, MonoTime::duration age) const;

 private:
  // The duration of the fastest commit in the current measuring period, and in the previous period.
  MonoTime::duration fastest_commit_ = MonoTime::duration::max();
  MonoTime::duration previous_fastest_commit_ = MonoTime::duration::max();
  MonoTime period_ends_at_{};
};

}  // namespace ringhold
