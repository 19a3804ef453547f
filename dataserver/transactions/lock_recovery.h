// LockRecovery releases the locks on this shard that were left behind by a finished attempt. That happens if
// the attempt's home has changed its leader, or if an UNLOCK was lost. Only the home knows whether an attempt
// is over, so a lock stays in place for as long as its home is down.
#pragma once

#include <set>

#include "common/base/guard.h"
#include "common/reactor/wait_report.h"
#include "dataserver/transactions/step_sender.h"

namespace ringhold {

class LockRecovery {
 public:
  LockRecovery(const World& world, LocalShard& shard, StepSender& steps, Participant& participant)
      : world_(world), shard_(shard), steps_(steps), participant_(participant) {}

  // Call this every limits::kHousekeepingInterval, and when the leader has changed.
  void tick();
  void report_waits(WaitReport& waits) const;

 private:
  void ask(const SlotLock& lock);
  MonoTime granted_at(const SlotLock& lock) const;

  World world_;
  LocalShard& shard_;
  StepSender& steps_;
  Participant& participant_;
  std::set<Id128> asked_;  // The attempts with an ASK whose answer has not been acted on yet.
  Guard guard_;
};

}  // namespace ringhold
