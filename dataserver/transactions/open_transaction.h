// OpenTransaction represents one transaction across shards on the server that coordinates it, until the
// transaction is committed, refused, or sent back to the proxy to be queued again.
//
//   waiting ◀──▶ in an attempt ──▶ committing ──▶ ended
//
// It holds the command, the stamp and the deadline, while a GroupAttempt does the work. If a committed
// transaction has parts to execute, Completions takes over its senders. Every way of ending goes through the
// log, because only the log knows whether the command was executed before. README.md#deadlines has the rules.
#pragma once

#include <set>

#include "common/base/guard.h"
#include "dataserver/transactions/group_plan.h"
#include "dataserver/transactions/transaction_home.h"

namespace ringhold {

// What has been learnt from a transaction's earlier attempts to lock its slots and commit.
struct AttemptHistory {
  enum class Copies : std::uint8_t { kSmall, kMedium, kLarge };

  // The size class of the keys that the transaction copies. Medium copies need a permission from CopyTurns
  // only if the transaction runs outside the queue's groups.
  Copies copies = Copies::kSmall;
  std::size_t group_size_max = SIZE_MAX;
  // The number of times that the transaction gave up its locks because a shard did not answer.
  int silent_shard_timeouts = 0;
  bool was_blocked_by_lock = false;
  bool was_deferred = false;
  bool was_queued = false;
};

class OpenTransaction {
 public:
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
  // Returns the slot that routed the command here, and under which its stamp is recorded.
  Slot home_slot() const { return home_slot_; }
  const std::vector<Slot>& slots() const { return slots_; }
  // Returns the coordinating shard and the owners of slots(), according to the current topology.
  const std::vector<Id128>& shards();
  // Returns the time by which the queue is ordered.
  MonoTime queue_time() const { return queue_time_; }
  // Returns when the command first arrived, even if it has been returned to the proxy and resent since then.
  MonoTime first_arrived_at() const { return arrived_at_ - earlier_wait_; }
  bool has_been_sent_back() const { return earlier_wait_.count() > 0; }
  // Returns the transaction's deadline.
  MonoTime until() const { return deadline_; }
  AttemptHistory& history() { return history_; }
  bool is_at_home() const;
  bool uses_silent_shard();

  // Adds a sender that has sent the same command again.
  void join(AtomicSender sender);
  // Ends the transaction if its time is up, or if this server no longer serves home_slot(). Call this at
  // regular intervals, and when the leader or the served slots have changed.
  void check();
  // Like check(), but also looks up the stamp. Returns false if the transaction has ended or paused.
  bool may_proceed();
  // Plans the transaction with the current topology. Returns null if the transaction has ended or paused.
  PlannedCommandPtr prepare();
  // Pauses the transaction, which tries again later. If the obstacle persists, `why` goes into the client's
  // error.
  void pause(std::string why);
  // Like pause(), for slots that a shard could not lock. If none of these slots was missing before, they
  // count as a new obstacle. This is because during a resize, a transaction on many slots may run into one
  // short slot hand-over after another.
  void pause_for(std::span<const Slot> missing);
  // Returns when the transaction first met the obstacle that caused its last pause.
  MonoTime paused_since() const { return last_obstacle_.since; }

  // Suspends the deadline while the transaction copies or writes large values. Pass true only if
  // may_proceed() returned true while all locks were held, and the locks are still held. No duplicate of the
  // command can have been executed then. See README.md#long-work.
  void set_in_long_work(bool is_in) { is_in_long_work_ = is_in; }

  // These two functions end the transaction without any writes. The error of refuse() is not recorded as the
  // reply to the stamp.
  void refuse(std::string_view error);
  void answer_nil();

  // Adds home_slot() and the stamp to `logged`, the transaction's entry in the commit record. If no shard has
  // commands to execute, the `reply_shape` of that entry is the final reply.
  void begin_commit(TransactionOutcome::Member& logged, std::vector<SentMessage> messages);
  // Called when the COMMIT has taken effect. `member` is this transaction's index in the commit record.
  void complete(const Id128& attempt, std::size_t member);
  // Handles an answer to the COMMIT in all cases that complete() does not cover.
  void on_committed(const StepAnswer& answer);

 private:
  struct Obstacle {
    std::string why;
    MonoTime since = MonoTime::max();  // MonoTime::max() if there is no obstacle.
  };

  Obstacle obstacle();
  MonoTime send_back_time() const;
  bool try_join_duplicate();
  void send_back();
  void end_without_writes(std::string reply, bool is_refusal);
  void end_with_redirect();
  void end(ReplyStatus status, std::string_view reply = {});

  TransactionHome& home_;
  LocalShard& shard_;
  const CommandRow& row_;
  const std::shared_ptr<const std::string> command_;  // Shared with the plans, which point into it.
  const std::vector<Slot> slots_;
  const RespVersion resp_;
  Stamp stamp_;
  const bool is_stamp_from_client_;
  const Slot home_slot_;
  const std::uint64_t term_;
  const MonoTime arrived_at_;
  const std::chrono::milliseconds earlier_wait_;
  MonoTime queue_time_;
  MonoTime deadline_;
  std::vector<AtomicSender> senders_;
  std::function<void()> on_ended_;

  Stage stage_ = Stage::kWaiting;
  bool is_in_long_work_ = false;
  AttemptHistory history_;
  std::vector<Id128> shards_;
  TopologyPtr topology_of_shards_;
  Obstacle last_obstacle_;
  MonoTime obstacle_until_{};
  std::set<Slot> missed_slots_;
  // The result for the senders if the commit takes effect and no shard has commands to execute.
  ReplyStatus status_ = ReplyStatus::kDone;
  std::string reply_;
  std::vector<SentMessage> messages_;
  Guard guard_;
};

// The pointer is shared, because a transaction may end while the queue or a GroupAttempt still refers to it.
using TransactionPtr = std::shared_ptr<OpenTransaction>;

}  // namespace ringhold
