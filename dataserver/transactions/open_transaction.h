// OpenTransaction represents one transaction across shards on the server that coordinates it, until the
// transaction is committed, refused, or sent back to the proxy to be queued again.
//
//   waiting ◀──▶ in an attempt ──▶ committing ──▶ ended
//
// It holds the command, the stamp and the deadline, while a GroupAttempt does the work. If shards have
// commands to execute after the commit, Completions takes over the callers that wait for the reply. Even a
// refusal goes through the log, because only the log knows whether the command was executed before.
// README.md#deadlines has the rules.
#pragma once

#include <set>

#include "common/base/guard.h"
#include "dataserver/transactions/group_plan.h"
#include "dataserver/transactions/transaction_home.h"

namespace ringhold {

// What has been learnt from a transaction's earlier attempts to lock its slots and commit.
struct AttemptHistory {
  // Medium copies were too large for an attempt outside a group, and large copies were too large for a group.
  enum class Copies : std::uint8_t { kSmall, kMedium, kLarge };

  // The size class of the keys that the transaction copies. Unless they are small, an attempt may last until
  // the deadline. Large copies need a permission from CopyTurns that few transactions can hold at once.
  Copies copies = Copies::kSmall;
  // The largest group of transactions with which this transaction may share its locks.
  std::size_t group_size_max = SIZE_MAX;
  // The number of times that the transaction gave up its locks because a shard did not answer.
  int silent_shard_timeouts = 0;
  // True if the transaction has found one of its slots locked by another transaction.
  bool was_blocked_by_lock = false;
  // True if a group has left the transaction for the next group, because of a conflict or a size limit.
  bool was_left_for_next_group = false;
  // True if the transaction has entered the coordinator's queue, whose memory limit it then counts towards.
  bool is_charged_to_queue = false;
};

class OpenTransaction {
 public:
  // A transaction is kPaused until it may try again, kWaiting in the queue, and kInAttempt while a
  // GroupAttempt locks its slots or prepares its commit. It is kDeciding while its writes are being computed.
  enum class Stage : std::uint8_t { kPaused, kWaiting, kInAttempt, kDeciding, kCommitting, kEnded };

  // `ended` is called once, from within a member function, so it must not destroy the transaction directly.
  // Precondition: the call's key positions are valid.
  OpenTransaction(TransactionHome& home, const Call& call, AtomicSender sender, std::function<void()> ended);
  OpenTransaction(const OpenTransaction&) = delete;
  OpenTransaction& operator=(const OpenTransaction&) = delete;

  Stage stage() const { return stage_; }
  // Use this only for the stages before kCommitting.
  void set_stage(Stage stage) { stage_ = stage; }
  bool is_open() const { return stage_ < Stage::kCommitting; }
  const CommandRow& row() const { return row_; }
  std::size_t bytes() const { return command_->size(); }
  // Returns the slot by which the command was routed to this shard. The reply is recorded under the stamp in
  // that slot.
  Slot home_slot() const { return home_slot_; }
  // Returns the names of the transaction's keys. Empty if it locks all keys.
  const LockNames& names() const { return names_; }
  bool locks_all_keys() const { return reach_ != KeyReach::kNamedKeys; }
  // Returns the coordinating shard and the owners of the keys, according to the current topology.
  const std::vector<Id128>& shards();
  // Returns the time that determines the transaction's position in the queue. An earlier time comes first.
  MonoTime queue_time() const { return queue_time_; }
  // Returns when the command first arrived, even if it has been returned to the proxy and resent since then.
  MonoTime first_arrived_at() const { return arrived_at_ - earlier_wait_; }
  // Returns true if the command has waited here before, and its proxy has sent it again with a new deadline.
  bool has_been_sent_back() const { return earlier_wait_.count() > 0; }
  // Returns the transaction's deadline.
  MonoTime until() const { return deadline_; }
  AttemptHistory& history() { return history_; }
  // Returns true if this server is still the leader that received the transaction, and still serves
  // home_slot().
  bool is_at_home() const;
  // Returns true if one of the transaction's shards has stopped answering.
  bool uses_silent_shard();

  // Adds a caller that has sent the same command with the same stamp. All callers get the same reply.
  void join(AtomicSender sender);
  // Ends the transaction if its time is up, or if this server no longer serves home_slot(). Call this at
  // regular intervals, and when the leader or the served slots have changed.
  void check();
  // Like check(), but also checks that the stamp has not been used or expired. Returns false if the
  // transaction has ended or paused.
  bool may_proceed();
  // Plans the transaction with the current topology. Returns null if the transaction has ended or paused.
  PlannedCommandPtr prepare();
  // Pauses the transaction, which tries again later. If the obstacle persists, `why` goes into the client's
  // error.
  void pause(std::string why);
  // Like pause(), for slots that a shard could not lock. If none of these slots was missing before, the time
  // limit for the obstacle starts again. The reason is that during a resize, a transaction on many slots may
  // run into one short slot hand-over after another.
  void pause_for(std::span<const Slot> missing);
  // Returns when the transaction first met the obstacle that caused its last pause.
  MonoTime paused_since() const { return last_obstacle_.since; }

  // Suspends the deadline while the transaction copies or writes large values. Pass true only if all locks
  // have been held since may_proceed() returned true. That guarantees that no duplicate of the command has
  // been executed. See README.md#long-work.
  void set_in_long_work(bool is_in) { is_in_long_work_ = is_in; }

  // These two functions end the transaction without any writes. answer_nil() records its reply under the
  // stamp, so a retry gets the same reply. refuse() does not record its error.
  void refuse(std::string_view error);
  void answer_nil();

  // Adds home_slot() and the stamp to `logged`, the transaction's entry in the commit record. If no shard has
  // commands to execute, the `reply_shape` of that entry is the final reply.
  void begin_commit(TransactionOutcome::Member& logged, std::vector<SentMessage> messages);
  // Called when the COMMIT has taken effect. `member` is this transaction's index in the commit record.
  void complete(const Id128& attempt, std::size_t member);
  // Handles the answer to the COMMIT if the COMMIT has failed, or if no shard has commands to execute.
  void on_committed(const StepAnswer& answer);

 private:
  // A reason why the transaction cannot proceed.
  struct Obstacle {
    std::string why;                   // The text for the client's error.
    MonoTime since = MonoTime::max();  // MonoTime::max() if there is no obstacle.
  };

  // Returns the current obstacle that has lasted longest.
  Obstacle obstacle();
  // Returns when to return the transaction to its proxy, so that the proxy can send it again with a new
  // deadline.
  MonoTime send_back_time() const;
  // If a duplicate with the same stamp has been committed or is being committed, waits for it and returns
  // true.
  bool try_join_duplicate();
  // Returns the transaction to its proxy unexecuted. The proxy sends it again with a new deadline.
  void send_back();
  void end_without_writes(std::string reply, bool is_refusal);
  // Ends the transaction, and tells its callers to send it to the current leader or owner of `home_slot_`.
  void end_with_redirect();
  void end(ReplyStatus status, std::string_view reply = {});

  TransactionHome& home_;
  LocalShard& shard_;
  const CommandRow& row_;
  const std::shared_ptr<const std::string> command_;  // Shared with the plans, which point into it.
  const KeyReach reach_;
  const LockNames names_;
  const RespVersion resp_;
  Stamp stamp_;
  const bool is_stamp_from_client_;
  const Slot home_slot_;
  // The Raft term in which the transaction arrived.
  const std::uint64_t term_;
  const MonoTime arrived_at_;
  // How long the command had already waited before it was returned to its proxy and sent again.
  const std::chrono::milliseconds earlier_wait_;
  MonoTime queue_time_;  // See queue_time().
  MonoTime deadline_;
  std::vector<AtomicSender> senders_;  // The callers that wait for the reply.
  std::function<void()> on_ended_;

  Stage stage_ = Stage::kWaiting;
  bool is_in_long_work_ = false;  // See set_in_long_work().
  AttemptHistory history_;
  std::vector<Id128> shards_;       // The cached result of shards().
  TopologyPtr topology_of_shards_;  // The topology from which `shards_` was computed.
  // The reason for the last pause.
  Obstacle last_obstacle_;
  // `last_obstacle_` counts as current until this time.
  MonoTime obstacle_until_{};
  // The slots that a shard has failed to lock in any attempt so far.
  std::set<Slot> missed_slots_;
  // The callers get this status and `reply_` if the commit takes effect and no shard has commands to execute.
  ReplyStatus status_ = ReplyStatus::kDone;
  std::string reply_;
  // The Pub/Sub messages that are published if the commit takes effect.
  std::vector<SentMessage> messages_;
  Guard guard_;
};

// The pointer is shared, because a transaction may end while the queue or a GroupAttempt still refers to it.
using TransactionPtr = std::shared_ptr<OpenTransaction>;

}  // namespace ringhold
