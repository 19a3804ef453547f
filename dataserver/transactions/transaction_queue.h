// TransactionQueue: decides which open transactions of this home make an attempt, and with whom. One that
// meets no other tries alone. The others wait in the order of their arrival, and go as one group at a time.
// README.md#groups has the rules.
//
// Owned by the Coordinator.
#pragma once

#include <map>

#include "common/reactor/buffer_memory.h"
#include "dataserver/transactions/group_attempt.h"

namespace ringhold {

class TransactionQueue {
 public:
  explicit TransactionQueue(TransactionHome& home) : home_(home) {}

  // Takes a new transaction, which may end before this returns.
  void add(const TransactionPtr& transaction);
  // Call it after OpenTransaction::check() of all transactions.
  void tick();
  bool is_idle() const { return waiting_.empty() && attempts_.empty(); }
  void report_waits(WaitReport& waits) const;

 private:
  using Waiting = std::multimap<MonoTime, TransactionPtr>;  // by OpenTransaction::place
  // Whom an attempt keeps waiting in the queue.
  enum class Holds : std::uint8_t { kNobody, kItsSlots, kAll };
  class NextGroup;

  void enqueue(const TransactionPtr& transaction, bool goes_first);
  void forget(OpenTransaction& transaction);
  void count_or_refuse(OpenTransaction& transaction);
  void resume_later(const TransactionPtr& transaction);
  void remove(Waiting::iterator place);

  bool is_ready(OpenTransaction& transaction) const;
  // Whether all its shards know groups; nullopt if some have not said so yet.
  std::optional<bool> may_join_group(OpenTransaction& transaction) const;
  // Removes it from the queue. Nullopt if it has ended or paused instead.
  std::optional<PlannedTransaction> take(Waiting::iterator place);
  void start_group_soon();
  void start_group();
  void start(AttemptKind kind, std::vector<PlannedTransaction> members, Holds holds);
  void on_attempt_ended(std::uint64_t number, Holds holds);
  void limit_contenders(const GroupMembers& members);

  TransactionHome& home_;
  Waiting waiting_;
  std::size_t queued_bytes_ = 0;  // also of those that have gone on to an attempt
  BufferMemory::Reservation reserved_{home_.world.network.memory()};
  std::map<std::uint64_t, std::unique_ptr<GroupAttempt>> attempts_;
  std::uint64_t last_attempt_ = 0;
  std::vector<std::uint32_t> users_;  // by slot: transactions in the queue or in attempts; empty at first
  SlotSet tried_alone_;
  SlotSet contended_;                                      // the slots of members that were deferred lately
  std::size_t contenders_max_ = limits::kGroupMembersMax;  // members of the next group on those slots
  std::optional<MonoTime> group_since_;                    // nullopt: no group is running
  bool starts_soon_ = false;
  Guard guard_;
};

}  // namespace ringhold
