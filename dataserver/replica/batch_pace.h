// BatchPace decides whether a leader proposes the next batch while earlier batches are not committed yet.
//
// Every batch costs each replica a message and a disk sync, however small the batch is. If commits are fast,
// waiting for the previous commit loses little time and saves much CPU. If even the fastest commits are slow,
// the time is spent in the disks or the network, so batches should overlap. The class does no I/O.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>

#include "common/reactor/clock.h"

namespace ringhold::limits {

// The most batches that a leader has executed and not yet committed. Each keeps its replies and what is needed
// to roll it back. More would only wait for the disk.
inline constexpr std::size_t kBatchesAheadMax = 3;

}  // namespace ringhold::limits

namespace ringhold {

class BatchPace {
 public:
  void record_commit(MonoTime proposed_at, MonoTime now);
  // Must be called for each batch that has to run ahead of the log, such as a batch with a script.
  void record_script(MonoTime now);
  // Returns true if another batch may be proposed. `in_flight` batches have not been applied yet, and the
  // newest of them was proposed `age` ago.
  bool may_overlap(std::size_t in_flight, MonoTime::duration age) const;
  // Returns true if batches overlap, and a script is likely to follow soon. Other batches should then run ahead
  // too, or the script would have to wait until they are applied.
  bool expects_script(MonoTime now) const { return now < expects_script_until_; }

 private:
  // Returns the duration of the fastest recent commit, or nullopt if that is too short for batches to overlap.
  std::optional<MonoTime::duration> slow_commit_time() const;

  // The duration of the fastest commit in the current measuring period, and in the previous period.
  MonoTime::duration fastest_commit_ = MonoTime::duration::max();
  MonoTime::duration previous_fastest_commit_ = MonoTime::duration::max();
  MonoTime period_ends_at_{};
  MonoTime expects_script_until_{};
};

}  // namespace ringhold
