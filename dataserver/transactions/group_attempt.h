// GroupAttempt: one attempt to commit a group of transactions. A lone transaction is a group of one.
//
//   LOCK at each shard ─▶ perhaps COPY ─▶ decide ─▶ perhaps RESERVE ─▶ COMMIT ─▶ wait for open slots ─▶ ended
//
// Before its COMMIT it gives up if nobody is left, a shard is silent, or it has held locks for too long.
// Members that have not ended with it return to the queue.
//
// Owned by the TransactionQueue.
#pragma once

#include "dataserver/transactions/attempt_locks.h"
#include "dataserver/transactions/copy_fetch.h"
#include "dataserver/transactions/group_members.h"

namespace ringhold {

class GroupAttempt {
 public:
  // `ended` is called once, from check() or a later callback: destroy the attempt later.
  GroupAttempt(TransactionHome& home, AttemptKind kind, std::vector<PlannedTransaction> members,
               std::function<void()> ended);
  GroupAttempt(const GroupAttempt&) = delete;
  GroupAttempt& operator=(const GroupAttempt&) = delete;

  void begin();
  // Call it after OpenTransaction::check() of its members, and when a shard has fallen silent.
  void check();
  const GroupMembers& members() const { return members_; }

 private:
  enum class Phase : std::uint8_t { kLocking, kDeciding, kReserving, kCommitting, kUnlocking, kEnded };

  void lock(bool waits);
  std::uint64_t copy_bytes_max() const;
  void on_lock_answer(std::size_t share, const StepAnswer& answer);
  void on_slot_taken(std::size_t share);
  void on_locked(std::vector<LockGrant> grants);
  bool lets_go(const std::vector<OpenTransaction*>& present);

  bool has_room_for(const CopyPlan& copies);
  void fetch(std::vector<LockGrant> grants, CopyPlan copies);
  void prepare_store(Store& store) const;
  void refuse_all(std::string_view error);

  void on_copied(std::vector<LockGrant> grants);
  void decide_when_possible();
  void decide();
  void check_script();
  void on_decided();
  // Gets the room that this share and the later ones lack, and then commits.
  void reserve_from(std::size_t share);
  void commit();
  void on_committed(const StepAnswer& answer);

  // Releases all that it still holds.
  void wind_up();
  void end_if_unlocked();

  TransactionHome& home_;
  LocalShard& shard_;
  const AttemptKind kind_;
  GroupMembers members_;
  const GroupPlan& plan_;
  AttemptLocks locks_;
  std::function<void()> ended_;

  Phase phase_ = Phase::kLocking;
  MonoTime phase_until_{};  // of kDeciding and kUnlocking
  CopyTurns::Turn turn_;
  std::optional<MonoTime> work_since_;         // set for long work: README.md#long-work
  MonoTime deciding_since_ = MonoTime::max();  // max unless something runs on copies
  std::shared_ptr<Store> fetched_;             // null unless copies are fetched; shared like `decision_`
  std::unique_ptr<CopyFetch> fetch_;
  std::shared_ptr<GroupDecision> decision_;  // shared with its run, which may pause
  std::unique_ptr<Timer> script_timer_;      // null unless that has paused
  std::size_t paused_member_ = 0;            // when the timer was started
  std::size_t decided_bytes_ = 0;            // its share of the home's
  Id128 committed_id_;
  Guard until_wound_up_;
  Guard guard_;
};

}  // namespace ringhold
