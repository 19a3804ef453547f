// AttemptLocks acquires the slot locks for one attempt to commit a group of transactions. It sends a LOCK
// request to each shard, and holds the granted locks until they are released, or until the committed decision
// takes them over. A lock that is granted after that point is released as soon as its answer arrives.
//
// Owned by a GroupAttempt.
#pragma once

#include "common/base/guard.h"
#include "dataserver/transactions/clock_offset.h"
#include "dataserver/transactions/group_plan.h"
#include "dataserver/transactions/transaction_home.h"

namespace ringhold {

class AttemptLocks {
 public:
  struct Options {
    // A slot of the coordinating shard. If that shard leaves the cluster, the slot's new owner is asked about
    // the locks.
    Slot home_slot;
    // True if several transactions may share these locks. See LockRequest.
    bool is_for_group = false;
    std::uint64_t copy_bytes_max = 0;  // The maximum total size of the key copies that each shard may return.
    // If set, the shards are asked one after the other, and each LOCK may wait in line until this time.
    // Otherwise all shards are asked at once, and no LOCK waits.
    std::optional<MonoTime> waits_until;
  };
  // The hooks are never called from within acquire() or release(), and may call both functions.
  struct Hooks {
    // Called for each shard's answer to its LOCK. `share` is the shard's index in GroupPlan::shares.
    std::function<void(std::size_t share, const StepAnswer& answer)> answered;
    // Called when every shard has answered its LOCK, whether or not it has granted the lock.
    std::function<void(std::vector<LockGrant> grants)> all_answered;
    // Called when a shard has answered a request that concerns locks which have been released.
    std::function<void()> unlocked;
  };

  // `plan` must outlive this object.
  AttemptLocks(TransactionHome& home, const GroupPlan& plan, Hooks hooks)
      : home_(home), plan_(plan), hooks_(std::move(hooks)) {}

  // Releases any locks that are held, and requests all locks again under a new id.
  void acquire(const Options& options);
  void release();
  // Forgets the locks without unlocking them. Call this when the decision to commit may have been logged,
  // because the shards must then keep their locks until they learn that decision.
  void hand_over_to_outcome();

  // Returns the id under which the shards know these locks. The id is none unless locks are being acquired or
  // held.
  const Id128& id() const { return id_; }
  bool may_wait_for_locks() const { return options_.waits_until.has_value(); }
  // Returns the time at which the first lock was granted, or nullopt if no lock is held.
  std::optional<MonoTime> held_since() const {
    return locked_shards_.empty() ? std::nullopt : std::optional(held_since_);
  }
  // Returns the shards that have not yet answered a LOCK or a release.
  const std::multiset<Id128>& awaited_shards() const { return awaited_shards_; }

 private:
  // Returns the LOCK request for one shard.
  LockRequest request_for(const GroupPlan::Share& share) const;
  void request_lock(std::size_t share);
  void on_answer(std::size_t share, const Id128& id, LockGrant answer);
  // Tells a shard to release the lock with this id, without executing any commands.
  void abort_lock(const Id128& shard, const Id128& id);

  TransactionHome& home_;
  const GroupPlan& plan_;
  const Hooks hooks_;
  Options options_;
  Id128 id_;                               // See id().
  std::vector<LockGrant> grants_;          // The answer of each shard, in the order of GroupPlan::shares.
  std::size_t answer_count_ = 0;           // The number of shards that have answered their LOCK.
  std::optional<Id128> waiting_at_shard_;  // The shard at which a LOCK may be waiting.
  std::vector<Id128> locked_shards_;       // The shards that have granted their lock.
  MonoTime held_since_{};                  // When the first lock was granted.
  std::multiset<Id128> awaited_shards_;    // See awaited_shards().
  Guard guard_;
};

}  // namespace ringhold
