// GroupMembers holds a group of transactions that share their locks, and applies each answer of a shard to
// the affected transactions. A problem at one shard or slot affects only the transactions that use that shard
// or slot. Those transactions either end, or drop out and return to the queue once the rest of the group has
// finished.
//
// Owned by a GroupAttempt.
#pragma once

#include "dataserver/transactions/group_decision.h"
#include "dataserver/transactions/open_transaction.h"

namespace ringhold {

// Says how transactions try to lock their slots.
enum class AttemptKind : std::uint8_t {
  kTry,    // A single transaction that does not wait for any lock.
  kGroup,  // Transactions from the queue that share their locks.
};

// A transaction, together with the plan of what each of its shards has to do.
struct PlannedTransaction {
  TransactionPtr transaction;
  PlannedCommandPtr command;
};

class GroupMembers {
 public:
  // `members` are in the order of the queue.
  GroupMembers(TransactionHome& home, AttemptKind kind, std::vector<PlannedTransaction> members);

  const std::shared_ptr<const GroupPlan>& plan() const { return plan_; }
  // Returns all transactions in the order of the plan, including those that have dropped out.
  const std::vector<TransactionPtr>& all() const { return transactions_; }
  // Returns the transactions that have not dropped out. Not meaningful between begin_decision() and
  // on_committed().
  std::vector<OpenTransaction*> participants() const;
  // Returns true if the transactions are known to copy large keys, and need a permission for that.
  bool has_large_copies() const { return has_large_copies_; }
  // Returns the number of transactions that must wait for the next group because of a conflict or a size
  // limit.
  std::size_t deferred_count() const { return deferred_count_; }

  // Handles a shard's answer to a LOCK. The caller itself handles kTaken, which means that another
  // transaction holds the lock.
  void on_lock_answer(std::size_t share, const StepAnswer& answer);
  // Called if the copies of keys from a shard are too large. `key` is the largest key. It is empty if only
  // the total of all shards is too large.
  void on_too_large(std::size_t share, std::string_view key);
  // Handles a failed request to copy keys from a shard or to reserve memory there.
  void on_share_failed(std::size_t share, const StepAnswer& answer);

  // Excludes from `decision` the transactions that have dropped out. Returns false if no transaction is left.
  bool begin_decision(GroupDecision& decision);
  // Refuses each transaction, keeps it for the commit, or lets it wait again, as `decision` says.
  void end_decision(GroupDecision& decision);
  // Returns true if all transactions that `decision` has accepted can still be committed.
  bool can_commit_all(const GroupDecision& decision) const;
  // Returns the COMMIT request for the transactions that `decision` has accepted.
  CommitStep begin_commit(GroupDecision& decision);
  void on_committed(const Id128& attempt, const StepAnswer& answer);

 private:
  using Stage = OpenTransaction::Stage;
  struct CommittedMember {
    OpenTransaction* member = nullptr;
    bool has_shard_commands = false;  // True if some shard has commands to execute for the transaction.
  };

  bool is_participating(std::size_t member) const {
    return transactions_[member]->stage() == Stage::kInAttempt;
  }
  // Pauses or refuses the transaction if the shard could not lock one of its slots.
  void on_slots_missing(std::size_t member, const Id128& shard, const StepAnswer& answer);
  void on_step_failed(OpenTransaction& member, const Id128& shard, const StepAnswer& answer);
  // Makes the transaction try again in a group of half the size. If the transaction was alone already,
  // refuses it with `error`.
  void shrink_group_or_refuse(OpenTransaction& member, std::string_view error);

  TransactionHome& home_;
  const AttemptKind kind_;
  std::vector<TransactionPtr> transactions_;
  std::shared_ptr<const GroupPlan> plan_;
  bool has_large_copies_ = false;
  std::size_t deferred_count_ = 0;
  // The transactions in the commit record, in the order of that record.
  std::vector<CommittedMember> committed_;
};

}  // namespace ringhold
