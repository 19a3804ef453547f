#include "transfer/archive/open_locks.h"

#include <algorithm>

#include "common/base/bug.h"
#include "dataserver/replica/group_part.h"
#include "dataserver/replica/transaction_part.h"
#include "transfer/files/store_records.h"

namespace ringhold::transfer {

void OpenLocks::take_locked(ShardReplay& replay, const SlotSet& wanted) {
  LockedKeys locked{.log_time = replay.log_time()};
  for (const auto& [attempt, lock] : replay.locks().locks()) {
    const auto is_wanted = [&wanted](Slot slot) { return wanted[unit_of(slot)]; };
    if (std::ranges::none_of(lock->claim.slots, is_wanted)) continue;
    locked.locks.push_back(lock);
    for (const Slot slot : lock->claim.slots) {
      if (is_wanted(slot)) locked.slots.set(unit_of(slot));
    }
  }
  if (locked.locks.empty()) return;
  locked.store = replay.take_units(locked.slots);
  locked_keys_by_shard_.push_back(std::move(locked));
}

void OpenLocks::take_outcomes(const ShardReplay& replay) {
  outcomes_.insert(replay.locks().outcomes().begin(), replay.locks().outcomes().end());
}

const TransactionOutcome::Part* OpenLocks::committed_writes_of(const SlotLock& lock) const {
  const auto outcome = outcomes_.find(lock.claim.attempt);
  if (outcome == outcomes_.end() || broken("restore-drops-locks")) return nullptr;
  const auto& parts = outcome->second->parts;
  const auto part = std::ranges::find_if(parts, [&lock](const TransactionOutcome::Part& one) {
    return one.token == lock.token && one.slot == lock.claim.slots.front();
  });
  return part == parts.end() ? nullptr : &*part;
}

Result<void> OpenLocks::yield(RecordSink& sink, ShardKeys::Scale scale) {
  const LoadJobs no_jobs;
  for (const LockedKeys& locked : locked_keys_by_shard_) {
    SlotLocks unused(*locked.store);
    for (const auto& lock : locked.locks) {
      const TransactionOutcome::Part* part = committed_writes_of(*lock);
      if (part == nullptr) continue;
      for (const std::string_view work : parts_in(part->work))
        execute_part(work, *lock, *locked.store, unused, 0);
    }
    ShardKeys keys(sink, locked.slots, no_jobs, scale);
    if (Result<void> yielded = yield_keys(*locked.store, locked.slots, locked.log_time, keys); !yielded)
      return yielded;
  }
  return {};
}

}  // namespace ringhold::transfer
