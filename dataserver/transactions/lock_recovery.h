// LockRecovery releases the locks on this shard that a transaction has left behind. That happens if the
// coordinating shard has changed its leader, or if an UNLOCK was lost. Only the coordinating shard knows
// whether the transaction is over, so a lock stays in place for as long as that shard is down. But a cache does
// not wait for another cache, which will have forgotten the transaction when it returns.
#pragma once

#include <map>
#include <set>

#include "common/base/guard.h"
#include "common/reactor/wait_report.h"
#include "dataserver/transactions/step_sender.h"

namespace ringhold {

// Releases the locks on this shard whose transactions have ended without an UNLOCK.
class LockRecovery {
 public:
  LockRecovery(const World& world, LocalShard& shard, StepSender& steps, Participant& participant)
      : world_(world), shard_(shard), step_sender_(steps), participant_(participant) {}

  // Call this every limits::kHousekeepingInterval, and when the leader has changed.
  void tick();
  void report_waits(WaitReport& waits) const;

 private:
  // Asks the lock's coordinating shard whether the transaction is over, and releases the lock if it is.
  void ask_coordinator(const SlotLock& lock);
  MonoTime granted_at(const SlotLock& lock) const;
  // Returns true if both shards are caches, and the coordinating one has said nothing about the lock for a whole --deadline.
  bool may_give_up(const SlotLock& lock) const;

  World world_;
  LocalShard& shard_;
  StepSender& step_sender_;
  Participant& participant_;
  // The ids of the locks for which ask_coordinator() is in progress. tick() does not ask about these locks
  // again.
  std::set<Id128> queried_attempts_;
  // When the coordinating shard last said that a lock is still needed.
  std::map<Id128, MonoTime> confirmed_at_;
  Guard guard_;
};

}  // namespace ringhold
