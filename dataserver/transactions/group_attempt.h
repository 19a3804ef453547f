// GroupAttempt runs one two-phase commit for a group of transactions that share their locks. The transactions
// are called the group's members. A single transaction is a group of one.
//
//   LOCK at each shard ─▶ perhaps COPY ─▶ decide ─▶ perhaps RESERVE ─▶ COMMIT ─▶ wait for open slots ─▶ ended
//
// Before the COMMIT, the attempt gives up if it has no members left, if a shard is silent, or if it has held
// its locks for too long. Members that are still open when the attempt ends return to the queue.
//
// Owned by the TransactionQueue.
#pragma once

#include "dataserver/transactions/attempt_locks.h"
#include "dataserver/transactions/copy_fetch.h"
#include "dataserver/transactions/group_members.h"

namespace ringhold {

class GroupAttempt {
 public:
  // `ended` is called once, from check() or from a later callback. It must not destroy the attempt directly.
  GroupAttempt(TransactionHome& home, AttemptKind kind, std::vector<PlannedTransaction> members,
               std::function<void()> ended);
  GroupAttempt(const GroupAttempt&) = delete;
  GroupAttempt& operator=(const GroupAttempt&) = delete;

  void begin();
  // Gives up the locks if the transactions have ended or waited too long. Call this after
  // OpenTransaction::check() on each transaction, and when a shard has stopped answering.
  void check();
  const GroupMembers& members() const { return members_; }

 private:
  enum class Phase : std::uint8_t { kLocking, kDeciding, kReserving, kCommitting, kUnlocking, kEnded };

  void acquire_locks(bool waits);
  std::uint64_t copy_bytes_max() const;
  void on_lock_answer(std::size_t share, const StepAnswer& answer);
  void on_lock_conflict(std::size_t share);
  void on_locked(std::vector<LockGrant> grants);
  bool should_release_locks(const std::vector<OpenTransaction*>& participants);

  bool may_hold_copies(const CopyPlan& copies);
  void fetch_copies(std::vector<LockGrant> grants, CopyPlan copies);
  void prepare_store(Store& store) const;
  void refuse_all(std::string_view error);

  void on_copied(std::vector<LockGrant> grants);
  void decide_when_possible();
  void decide();
  void check_script();
  void on_decided();
  // Reserves the memory that is still needed on each shard, starting at index `share` of the plan, and then
  // commits.
  void reserve_memory_from(std::size_t share);
  void commit();
  void on_committed(const StepAnswer& answer);

  // Releases all locks, copies and memory that this object still holds.
  void release_and_finish();
  void end_if_unlocked();

  TransactionHome& home_;
  LocalShard& shard_;
  const AttemptKind kind_;
  GroupMembers members_;
  const GroupPlan& plan_;
  AttemptLocks locks_;
  std::function<void()> on_ended_;

  Phase phase_ = Phase::kLocking;
  MonoTime phase_deadline_{};  // The time limit of kDeciding and kUnlocking.
  CopyTurns::Turn copy_permit_;
  // When the transactions began to copy or write large values, if they have. See README.md#long-work.
  std::optional<MonoTime> long_work_since_;
  // When commands began to run on copies of keys, or MonoTime::max() if none are running.
  MonoTime deciding_since_ = MonoTime::max();
  // The store for fetched copies, or null if there are none. Shared for the same reason as `decision_`.
  std::shared_ptr<Store> fetched_copies_;
  std::unique_ptr<CopyFetch> fetch_;
  // Shared with the task that runs the decision, because that task may pause in a script.
  std::shared_ptr<GroupDecision> decision_;
  std::unique_ptr<Timer> script_timer_;  // Null unless a script has paused.
  // The index of the transaction that was running when `script_timer_` was last started.
  std::size_t paused_member_ = 0;
  // The number of bytes that this object has added to TransactionHome::decided_bytes.
  std::size_t decided_bytes_ = 0;
  Id128 committed_id_;
  Guard until_released_guard_;
  Guard guard_;
};

}  // namespace ringhold
