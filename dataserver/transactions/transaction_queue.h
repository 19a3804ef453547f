// TransactionQueue decides when each transaction that this server coordinates tries to lock its slots. A
// transaction that shares no key with another one tries alone. The other transactions wait in order of
// arrival, and run in groups that share their locks, one group at a time. README.md#groups has the rules.
//
// Owned by the Coordinator.
#pragma once

#include <map>

#include "common/reactor/buffer_memory.h"
#include "dataserver/replica/lock_counts.h"
#include "dataserver/transactions/group_attempt.h"

namespace ringhold {

class TransactionQueue {
 public:
  explicit TransactionQueue(TransactionHome& home) : home_(home) {}

  // Adds a new transaction. The transaction may end before this function returns.
  void add(const TransactionPtr& transaction);
  // Call this after OpenTransaction::check() on all transactions.
  void tick();
  bool is_idle() const { return waiting_.empty() && attempts_.empty(); }
  void report_waits(WaitReport& waits) const;

 private:
  // Keyed by OpenTransaction::queue_time().
  using WaitingTransactions = std::multimap<MonoTime, TransactionPtr>;
  class NextGroup;

  void enqueue(const TransactionPtr& transaction, bool goes_first);
  // Releases the memory and the slot counts of a transaction that has ended.
  void forget(OpenTransaction& transaction);
  void charge_memory_or_refuse(OpenTransaction& transaction);
  // If the transaction is paused, lets it try again after a short time.
  void resume_later(const TransactionPtr& transaction);
  void remove(WaitingTransactions::iterator position);

  // Returns true if the transaction is not paused, its shards answer, and no lone transaction is using its
  // slots.
  bool is_ready(OpenTransaction& transaction) const;
  // Removes the transaction from the queue and plans it. Returns nullopt if the transaction has ended or
  // paused instead.
  std::optional<PlannedTransaction> dequeue_and_plan(WaitingTransactions::iterator position);
  void start_group_soon();
  void gather_next_group();
  // Takes the next transactions from the queue, and starts a two-phase commit for them.
  void start_group();
  void start(AttemptKind kind, std::vector<PlannedTransaction> members);
  void on_attempt_ended(std::uint64_t number, AttemptKind kind);
  // Updates `contended_slots_` and `contending_transactions_max_` after a group of transactions has ended.
  void update_contention_limit(const GroupMembers& members);

  TransactionHome& home_;
  WaitingTransactions waiting_;
  // The total size of the queued transactions, including those that have left the queue and are running.
  std::size_t queued_bytes_ = 0;
  BufferMemory::Reservation reserved_memory_{home_.world.network.memory()};
  // The running two-phase commits, keyed by a running number.
  std::map<std::uint64_t, std::unique_ptr<GroupAttempt>> attempts_;
  std::uint64_t last_attempt_number_ = 0;
  // The keys of the queued and running transactions.
  LockCounts used_keys_;
  // The keys of the running transactions that have bypassed the queue. Queued transactions on these keys wait.
  LockCounts keys_tried_alone_;
  // The slots of transactions that recently had to be deferred because of a conflict or a size limit.
  SlotSet contended_slots_;
  // The maximum number of transactions in the next group that may use `contended_slots_`.
  std::size_t contending_transactions_max_ = limits::group_members_max;
  // When the running group of transactions started, or nullopt if no group is running.
  std::optional<MonoTime> group_started_at_;
  bool is_start_scheduled_ = false;
  // Runs while the clients of the last group may still join the next one. See gather_next_group().
  std::unique_ptr<Timer> gathering_ = home_.world.scheduler.make_timer([this] { start_group_soon(); });
  Guard guard_;
};

}  // namespace ringhold
