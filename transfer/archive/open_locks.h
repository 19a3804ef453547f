// OpenLocks: handles the slots that transactions across shards had locked at the restored point in time. The
// keys of these slots are set aside until all shards have been replayed. A transaction's writes are then
// applied to those keys if the shard that decides the transaction's outcome had committed it by that time.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "dataserver/replica/slot_locks.h"
#include "transfer/archive/shard_replay.h"

namespace ringhold::transfer {

class OpenLocks {
 public:
  // Moves the keys of the shard's locked slots out of `replay`, if those slots are in `wanted`.
  void take_locked(ShardReplay& replay, const SlotSet& wanted);
  // Records the transactions whose outcome the replayed shard has decided.
  void take_outcomes(const ShardReplay& replay);
  // Applies the committed transactions, and passes the keys to `sink`. Call this once, after all shards have
  // been replayed.
  Result<void> yield(RecordSink& sink, ShardKeys::Scale scale);

 private:
  struct LockedKeys {
    std::unique_ptr<Store> store;
    std::vector<std::shared_ptr<const SlotLock>> locks;
    SlotSet slots;
    UnixMs log_time = 0;
  };

  // Returns the transaction's writes for the locked slots, or null if the transaction has not committed.
  const TransactionOutcome::Part* committed_writes_of(const SlotLock& lock) const;

  std::vector<LockedKeys> locked_keys_by_shard_;
  SlotLocks::Outcomes outcomes_;
};

}  // namespace ringhold::transfer
