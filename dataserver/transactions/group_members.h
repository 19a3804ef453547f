// GroupMembers: the transactions of one attempt, and what the answers to its steps mean for each of them.
// Trouble at one shard or slot concerns only the members that name it. They end, or leave the attempt and
// return to the queue when it is over.
//
// Part of a GroupAttempt.
#pragma once

#include "dataserver/transactions/group_decision.h"
#include "dataserver/transactions/open_transaction.h"

namespace ringhold {

enum class AttemptKind : std::uint8_t {
  kTry,      // one transaction, which waits for no lock
  kGroup,    // from the queue; all its shards know groups
  kInOrder,  // one transaction that names an older shard, and waits for its locks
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
  // In the order of the plan, also those that have left.
  const std::vector<TransactionPtr>& all() const { return all_; }
  // Those that still take part, while the attempt is not deciding or committing.
  std::vector<OpenTransaction*> present() const;
  bool has_large_copies() const { return has_large_copies_; }
  std::size_t deferred() const { return deferred_; }

  // Takes any answer to a LOCK but kTaken.
  void on_lock_answer(std::size_t share, const StepAnswer& answer);
  // `key` is empty if no single shard has too much.
  void on_too_large(std::size_t share, std::string_view key);
  // Takes the answer to a COPY or a RESERVE.
  void on_share_failed(std::size_t share, const StepAnswer& answer);

  // False if nobody is left.
  bool begin_decision(GroupDecision& decision);
  void end_decision(GroupDecision& decision);
  // Whether all accepted members can still be committed.
  bool is_complete(const GroupDecision& decision) const;
  CommitStep begin_commit(GroupDecision& decision);
  void on_committed(const Id128& attempt, const StepAnswer& answer);

 private:
  using Stage = OpenTransaction::Stage;
  struct Committed {
    OpenTransaction* member = nullptr;
    bool has_shares = false;
  };

  bool is_present(std::size_t member) const { return all_[member]->stage() == Stage::kInAttempt; }
  void on_slots_missing(std::size_t member, const Id128& shard, const StepAnswer& answer);
  void on_step_failed(OpenTransaction& member, const Id128& shard, const StepAnswer& answer);
  // The member tries again in a group of half the size. If it was alone, it gets the error.
  void split_or_refuse(OpenTransaction& member, std::string_view error);

  TransactionHome& home_;
  const AttemptKind kind_;
  std::vector<TransactionPtr> all_;
  std::shared_ptr<const GroupPlan> plan_;
  bool has_large_copies_ = false;
  std::size_t deferred_ = 0;
  std::vector<Committed> committed_;  // in the order of the COMMIT
};

}  // namespace ringhold
