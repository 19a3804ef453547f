// IdleWrites lets the leader of a durable shard answer a write that changes nothing like a read, without a
// commit. It runs the command's normal handler as a trial, which the store aborts at the first change. The
// rules are in ../README.md#writes-that-change-nothing.
//
// The Dispatcher owns the only instance.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "common/base/byte_buffer.h"
#include "dataserver/dispatch/trial_budget.h"
#include "dataserver/shard/local_shard.h"

namespace ringhold {

class IdleWrites {
 public:
  explicit IdleWrites(LocalShard& shard);

  // Returns the reply, which is valid until the next call. Returns an empty string if the command has to be
  // submitted to the log. `fresh_now` must have been read from the clock after the command arrived.
  // Preconditions: admit() has returned Action::kLog, the keys are not locked, and the command is not a
  // retry.
  std::string_view answer(const Call& call, MonoTime fresh_now);

 private:
  // Returns the budget that limits the failed trial runs of commands like this one.
  TrialBudget& budget_of(const Call& call);
  // Returns true if the leader could answer a read of the call's keys now, without using the log.
  bool may_read(const Call& call, MonoTime fresh_now);
  // Runs the write until its first change. Returns true if it has finished without changing anything.
  [[gnu::noinline]] bool run_trial(const Call& call, MonoTime fresh_now);

  LocalShard& shard_;
  // Holds two budgets for each kind of command (see budget_of). Empty on a cache.
  std::vector<TrialBudget> budgets_;
  ByteBuffer reply_;
};

}  // namespace ringhold
