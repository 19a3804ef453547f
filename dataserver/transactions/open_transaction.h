// OpenTransaction: one ATOMIC at its home, until it is committed, refused or sent back.
//
//   waiting ◀──▶ in an attempt ──▶ committing ──▶ ended; with parts, Completions has its senders then
//
// It has the command, the stamp and the deadline; a GroupAttempt does the work. Every end goes through the
// log, because only that knows whether the command was executed before. README.md#deadlines has the rules.
#pragma once

#include <set>

#include "common/base/guard.h"
#include "dataserver/transactions/group_plan.h"
#include "dataserver/transactions/transaction_home.h"

namespace ringhold {

// What the earlier attempts of a transaction have shown.
struct AttemptHistory {
  enum class Copies : std::uint8_t { kSmall, kMedium, kLarge };

  Copies copies = Copies::kSmall;  // medium ones need a turn only outside a group
  std::size_t group_size_max = SIZE_MAX;
  int silences = 0;  // attempts that let go because a shard was silent
  bool has_met_lock = false;
  bool was_deferred = false;
  bool was_queued = false;
};

class OpenTransaction {
 public:
  enum class Stage : std::uint8_t { kPaused, kWaiting, kInAttempt, kDeciding, kCommitting, kEnded };

  // `ended` is called once, from one of its functions: release it later. Precondition: the call's keys were
  // found.
  OpenTransaction(TransactionHome& home, const Call& call, AtomicSender sender, std::function<void()> ended);
  OpenTransaction(const OpenTransaction&) = delete;
  OpenTransaction& operator=(const OpenTransaction&) = delete;

  Stage stage() const { return stage_; }
  // For the stages before kCommitting.
  void set_stage(Stage stage) { stage_ = stage; }
  bool is_open() const { return stage_ < Stage::kCommitting; }
  const CommandRow& row() const { return row_; }
  std::size_t bytes() const { return command_->size(); }
  Slot home_slot() const { return home_slot_; }
  const std::vector<Slot>& slots() const { return slots_; }
  // The owners of those and the home, by the present topology.
  const std::vector<Id128>& shards();
  // The queue is ordered by this time.
  MonoTime place() const { return place_; }
  // When it first came, also if it was sent back since.
  MonoTime first_came_at() const { return came_at_ - waited_; }
  bool has_returned() const { return waited_.count() > 0; }
  MonoTime until() const { return until_; }
  AttemptHistory& history() { return history_; }
  bool is_at_home() const;
  bool names_silent_shard();

  // The command has come again.
  void join(AtomicSender sender);
  // Call it at intervals, and when the leader or its slots have changed.
  void check();
  // Also looks up its stamp. False if it has ended or paused.
  bool may_go_on();
  // Its plan for the next attempt. Null if it has ended or paused.
  PlannedCommandPtr prepare();
  // It has met an obstacle, and tries again after a pause. `why` is for the client, if that lasts.
  void pause(std::string why);
  // The same for slots that a LOCK has left out. If none was missing before, the obstacle is new: during a
  // resize, a transaction on many slots may meet one short hand-over after another.
  void pause_for(std::span<const Slot> missing);
  // When it first met the obstacle of its last pause.
  MonoTime paused_since() const { return last_obstacle_.since; }

  // Its deadline does not run meanwhile. Precondition of true: may_go_on() has agreed while its attempt held
  // all locks, and still holds them. No other copy can have been executed then: README.md#long-work.
  void set_in_long_work(bool is_in) { is_in_long_work_ = is_in; }

  // These two end it without writes. An error is not kept as the reply to its stamp.
  void refuse(std::string_view error);
  void answer_nil();

  // Adds its home slot and stamp. Without shares, the shape is its reply.
  void begin_commit(TransactionOutcome::Member& logged, std::vector<SentMessage> messages);
  // The COMMIT has counted, and it is that member of the attempt's outcome.
  void complete(const Id128& attempt, std::size_t member);
  // Takes any other answer to the COMMIT.
  void on_committed(const StepAnswer& answer);

 private:
  struct Obstacle {
    std::string why;
    MonoTime since = MonoTime::max();  // max: there is none
  };

  Obstacle obstacle();
  MonoTime sent_back_at() const;
  bool joins_earlier_copy();
  void send_back();
  void conclude(std::string reply, bool is_refusal);
  void end_elsewhere();
  void end(ReplyStatus status, std::string_view reply = {});

  TransactionHome& home_;
  LocalShard& shard_;
  const CommandRow& row_;
  const std::shared_ptr<const std::string> command_;  // shared with its plans
  const std::vector<Slot> slots_;
  const RespVersion resp_;
  Stamp stamp_;
  const bool is_clients_stamp_;
  const Slot home_slot_;
  const std::uint64_t term_;
  const MonoTime came_at_;
  const std::chrono::milliseconds waited_;
  MonoTime place_;
  MonoTime until_;
  std::vector<AtomicSender> senders_;
  std::function<void()> ended_;

  Stage stage_ = Stage::kWaiting;
  bool is_in_long_work_ = false;
  AttemptHistory history_;
  std::vector<Id128> shards_;
  TopologyPtr topology_of_shards_;
  Obstacle last_obstacle_;
  MonoTime obstacle_until_{};
  std::set<Slot> missed_slots_;
  // What its senders get if a COMMIT without shares counts.
  ReplyStatus status_ = ReplyStatus::kDone;
  std::string reply_;
  std::vector<SentMessage> messages_;
  Guard guard_;
};

// Shared, because it may end while the queue or an attempt still lists it.
using TransactionPtr = std::shared_ptr<OpenTransaction>;

}  // namespace ringhold
