// BatchPace: decides whether a leader proposes the next batch while earlier ones are not committed yet.
//
// A batch costs each replica a message and a sync, however small it is. Where a commit is quick, waiting for
// it loses little time and saves much CPU. Where even the quickest commits are slow, the time goes to disks
// or to the network, and batches overlap. Pure.
#pragma once

#include <chrono>
#include <cstddef>

#include "common/reactor/clock.h"

namespace ringhold {

class BatchPace {
 public:
  void record_commit(MonoTime proposed_at, MonoTime now);
  // `in_flight` batches are not applied yet, and the last of them was proposed `age` ago.
  bool may_overlap(std::size_t in_flight, MonoTime::duration age) const;

 private:
  // The quickest commit of the present period, and of the one before.
  MonoTime::duration quickest_ = MonoTime::duration::max();
  MonoTime::duration quickest_before_ = MonoTime::duration::max();
  MonoTime period_ends_{};
};

}  // namespace ringhold
