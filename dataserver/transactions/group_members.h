// GroupMembers holds the transactions of one attempt, and applies the answer to each step to the affected
// members. A problem at one shard or slot affects only the members that use that shard or slot. Those members
// either end, or leave the attempt and return to the queue when the attempt is over.
//
// Part of a GroupAttempt.
#pragma once

#include "dataserver/transactions/group_decision.h"
#include "dataserver/transactions/open_transaction.h"

namespace ringhold {

enum class AttemptKind : std::uint8_t {
  kTry,      // A single transaction that does not wait for any lock.
  kGroup,    // A group from the queue. All its shards support groups.
  kInOrder,  // A single transaction that uses a shard of an older release, and waits for its locks.
};

struct PlannedTransaction {
  TransactionPtr transaction;
  PlannedCommandPtr command;
};

class GroupMembers {
 public:
  // `members` are in the order of the queue.
  GroupMembers(TransactionHome& home, AttemptKind kind, std::vector<PlannedTransaction> members);

  const std::shared_ptr<const GroupPlan>& plan() const { return plan_; }
  // Returns all members in the order of the plan, including those that have left the attempt.
  const std::vector<TransactionPtr>& all() const { return all_; }
  // Returns the members that still take part. Not meaningful while the attempt is deciding or committing.
  std::vector<OpenTransaction*> participants() const;
  bool has_large_copies() const { return has_large_copies_; }
  std::size_t deferred() const { return deferred_; }

  // Handles any answer to a LOCK except kTaken.
  void on_lock_answer(std::size_t share, const StepAnswer& answer);
  // Handles copies that are too large. `key` is the largest key, or empty if only the total of all shards is
  // too large.
  void on_too_large(std::size_t share, std::string_view key);
  // Handles a failed COPY or RESERVE.
  void on_share_failed(std::size_t share, const StepAnswer& answer);

  // Returns false if no member is left.
  bool begin_decision(GroupDecision& decision);
  void end_decision(GroupDecision& decision);
  // Returns true if all accepted members can still be committed.
  bool is_complete(const GroupDecision& decision) const;
  CommitStep begin_commit(GroupDecision& decision);
  void on_committed(const Id128& attempt, const StepAnswer& answer);

 private:
  using Stage = OpenTransaction::Stage;
  struct Committed {
    OpenTransaction* member = nullptr;
    bool has_shares = false;
  };

  bool is_participating(std::size_t member) const { return all_[member]->stage() == Stage::kInAttempt; }
  void on_slots_missing(std::size_t member, const Id128& shard, const StepAnswer& answer);
  void on_step_failed(OpenTransaction& member, const Id128& shard, const StepAnswer& answer);
  // Lets the member try again in a group of half the size. If the member was alone, refuses it with `error`.
  void split_or_refuse(OpenTransaction& member, std::string_view error);

  TransactionHome& home_;
  const AttemptKind kind_;
  std::vector<TransactionPtr> all_;
  std::shared_ptr<const GroupPlan> plan_;
  bool has_large_copies_ = false;
  std::size_t deferred_ = 0;
  std::vector<Committed> committed_;  // In the order of the COMMIT.
};

}  // namespace ringhold
