// GroupAttempt runs one two-phase commit for a group of transactions that share their locks. The transactions
// are called the group's members. A single transaction is a group of one.
//
//   LOCK at each shard ─▶ perhaps COPY ─▶ decide ─▶ perhaps RESERVE ─▶ COMMIT ─▶ wait for open slots ─▶ ended
//
// Before the COMMIT, the attempt gives up if it has no members left, if a shard has stopped answering, or if
// it has held its locks for too long. When the attempt ends, the members that were neither committed nor
// refused return to the queue.
//
// Owned by the TransactionQueue.
#pragma once

#include "dataserver/transactions/attempt_locks.h"
#include "dataserver/transactions/copy_fetch.h"
#include "dataserver/transactions/group_members.h"
#include "dataserver/transactions/locked_shards.h"

namespace ringhold {

class GroupAttempt {
 public:
  // `ended` is called once, from check() or from a later callback. It must not destroy the attempt directly.
  GroupAttempt(TransactionHome& home, AttemptKind kind, std::vector<PlannedTransaction> members,
               std::function<void()> ended);
  GroupAttempt(const GroupAttempt&) = delete;
  GroupAttempt& operator=(const GroupAttempt&) = delete;

  // Starts locking the slots, as soon as the transactions may hold the copies of keys that they need.
  void begin();
  // Gives up the locks if the transactions have ended or waited too long. Call this after
  // OpenTransaction::check() on each transaction, and when a shard has stopped answering.
  void check();
  const GroupMembers& members() const { return members_; }

 private:
  enum class Phase : std::uint8_t { kLocking, kDeciding, kReserving, kCommitting, kUnlocking, kEnded };

  // Requests the locks. If `waits` is true, each LOCK waits in line at its shard instead of failing.
  void acquire_locks(bool waits);
  // Returns the maximum total size of the key copies that these transactions may hold.
  std::uint64_t copy_bytes_max() const;
  void on_lock_answer(std::size_t share, const StepAnswer& answer);
  // Called if another transaction holds a slot at the shard with the index `share`.
  void on_lock_conflict(std::size_t share);
  // Called when every shard has answered its LOCK.
  void on_locked(std::vector<LockGrant> grants);
  // Returns true if the locks have been held for too long, or if a shard has stopped answering.
  bool should_release_locks(const std::vector<OpenTransaction*>& participants);

  // Returns true if this server has room for these copies of keys now.
  bool may_hold_copies(const CopyPlan& copies);
  void fetch_copies(std::vector<LockGrant> grants, CopyPlan copies);
  // Gives a store for copies the hash seed and the encoding settings of this shard.
  void configure_copy_store(Store& store) const;
  // Ends all remaining transactions with `error`, and releases the locks.
  void refuse_all(std::string_view error);

  // Called when all copies of keys have arrived, or when none is needed.
  void on_copies_ready(std::vector<LockGrant> grants);
  // Calls decide() once no script is running, and earlier decisions have freed enough memory.
  void decide_when_memory_allows();
  // Determines the commands that each shard has to execute. This runs the scripts, on copies of their keys.
  void decide();
  // Stops a paused script if it has run for too long.
  void stop_script_if_too_slow();
  // Gives up the commands that are running on copies, so that their transaction tries again.
  void interrupt_decision();
  // Called when decide() has finished, possibly after a script has paused.
  void on_decided();
  // Reserves the memory that is still needed on each shard, starting at index `share` of the plan, and then
  // commits.
  void reserve_memory_from(std::size_t share);
  // Submits the COMMIT to this shard's log. That entry decides the transactions.
  void commit();
  void on_committed(const StepAnswer& answer);

  // Releases all locks, copies and memory that this object still holds.
  void release_and_finish();
  // Ends the attempt once all responsive shards have released their locks, or `phase_deadline_` has passed.
  void end_if_unlocked();

  TransactionHome& home_;
  LocalShard& shard_;
  const AttemptKind kind_;
  GroupMembers members_;
  const GroupPlan& plan_;
  AttemptLocks locks_;
  std::function<void()> on_ended_;

  Phase phase_ = Phase::kLocking;
  MonoTime phase_deadline_{};    // The time limit of the phase kDeciding or kUnlocking.
  CopyTurns::Turn copy_permit_;  // The permission to hold copies of keys, or null.
  // When the transactions began to copy or write large values, if they have. See README.md#long-work.
  std::optional<MonoTime> long_work_since_;
  // When commands began to run on copies of keys, or MonoTime::max() if none are running.
  MonoTime deciding_since_ = MonoTime::max();
  // The store that holds the fetched copies of keys, or null if there are none. A paused script shares the
  // store, because the script may outlive this object.
  std::shared_ptr<Store> fetched_copies_;
  std::unique_ptr<CopyFetch> fetch_;  // Null unless large copies are being fetched or used.
  // The commands for each shard. A paused script shares this object, because the script may outlive the
  // attempt.
  std::shared_ptr<GroupDecision> decision_;
  // Null unless the transaction has locked all keys. A paused script shares this object, too.
  std::shared_ptr<LockedShards> locked_shards_;
  // Calls stop_script_if_too_slow(). Null unless a script has paused.
  std::unique_ptr<Timer> script_timer_;
  // The index of the transaction whose script was running at the last call of stop_script_if_too_slow().
  std::size_t paused_member_ = 0;
  // The number of bytes that this object has added to TransactionHome::decided_bytes.
  std::size_t decided_bytes_ = 0;
  // The id of the locks, as it was submitted in the COMMIT.
  Id128 committed_id_;
  // When the first of those locks was granted.
  std::optional<MonoTime> held_since_;
  // Cancels the callbacks that must not run after release_and_finish().
  Guard until_released_guard_;
  Guard guard_;
};

}  // namespace ringhold
