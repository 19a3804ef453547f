// LockRecovery: ends the locks of this shard whose attempts are over, because their home has changed its
// leader, or its UNLOCK was lost. Only the home knows that, so a lock stays for as long as its home is down.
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

  // Every limits::kHousekeepingInterval, and when the leader has changed.
  void tick();
  void report_waits(WaitReport& waits) const;

 private:
  void ask(const SlotLock& lock);
  MonoTime granted_at(const SlotLock& lock) const;

  World world_;
  LocalShard& shard_;
  StepSender& steps_;
  Participant& participant_;
  std::set<Id128> asked_;  // attempts, until the answer has been acted on
  Guard guard_;
};

}  // namespace ringhold
