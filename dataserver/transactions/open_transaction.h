// OpenTransaction: one ATOMIC at its home, until it is committed or refused.
//
//   begin ─▶ LOCK at each shard ─▶ decide, perhaps RESERVE ───▶ COMMIT ─▶ Completions
//     ▲            │ busy, moved                                   │ an earlier copy of the command counts
//     └─ another attempt ◀──────────────────────────────────────────┘
//
// The first attempt asks all shards at once, and waits for no lock. Later ones ask one after the other, and
// wait. Refusals go through the log like a COMMIT: only that knows whether the command was executed before.
//
// Owned by the Coordinator.
#pragma once

#include <memory>
#include <set>

#include "common/base/guard.h"
#include "dataserver/replica/transaction_limits.h"
#include "dataserver/transactions/completions.h"
#include "dataserver/transactions/copy_turns.h"
#include "dataserver/transactions/decision.h"

namespace ringhold {

// What the open transactions of a server share. It outlives them.
struct TransactionHome {
  World world;
  LocalShard& shard;
  StepSender& steps;
  StepLog& log;
  Completions& completions;
  std::set<Id128>& running;  // see Participant
  CopyTurns small_copies{world.scheduler, limits::kSmallCopiersMax};
  CopyTurns large_copies{world.scheduler, limits::kLargeCopiersMax};
  std::size_t decided_bytes = 0;  // of the decisions that are not committed yet
  // Made for the first run. A script that has paused keeps it alive.
  std::shared_ptr<Store> scratch = nullptr;
};

class OpenTransaction {
 public:
  // `ended` is called once, from one of its callbacks: destroy it later. Precondition: the call's keys were
  // found.
  OpenTransaction(TransactionHome& home, const Call& call, AtomicSender sender, std::function<void()> ended);
  ~OpenTransaction();
  OpenTransaction(const OpenTransaction&) = delete;
  OpenTransaction& operator=(const OpenTransaction&) = delete;

  void begin();
  // The command has come again.
  void join(AtomicSender sender);
  // Call it at intervals, and when the leader or its slots have changed.
  void check();

 private:
  struct Command {
    std::string bytes;
    std::vector<std::string_view> args;
  };
  // Shared with its run, which may pause.
  struct Attempt {
    std::shared_ptr<const Command> command;
    Id128 id;
    TransactionPlan plan;
    std::vector<LockGrant> grants;  // for each share; kUnknown until it has come
    std::size_t missing = 0;
    KeyCopies* running = nullptr;
    Result<TransactionDecision> decision = Error{};
    Guard guard;  // ends when the attempt is given up
  };
  enum class Phase : std::uint8_t { kLocking, kRunning, kCommitting, kEnded };

  bool is_at_home() const;
  void begin_later(std::string why);
  void plan();
  void lock_all();
  void lock(std::size_t share);
  void on_lock_answer(std::size_t share, LockGrant answer);
  // A LOCK or a RESERVE has got an error instead of an answer.
  void on_step_failed(const StepAnswer& answer);
  void on_too_large(std::string_view key);
  void decide();
  void run_when_possible(const std::function<void()>& work);
  void on_decided();
  void count_decision(std::size_t bytes);
  // Gets the room that this share and the later ones lack, and then commits.
  void reserve_from(std::size_t share);
  void commit_decision();
  void give_up_attempt();
  // Ends it without writes. An error is not kept as the reply to its stamp.
  void conclude(std::string reply, bool is_refusal);
  void refuse(std::string_view error);
  void commit(CommitStep step, std::string reply, std::vector<SentMessage> messages = {});
  void on_committed(const StepAnswer& answer, const std::string& reply, std::vector<SentMessage> messages);
  void end(ReplyStatus status, std::string_view reply = {});

  TransactionHome& home_;
  LocalShard& shard_;
  const CommandRow& row_;
  std::shared_ptr<const Command> command_;
  const RespVersion resp_;
  Stamp stamp_;
  const bool is_clients_stamp_;
  const Slot home_slot_;
  const std::uint64_t term_;
  MonoTime until_;
  std::vector<AtomicSender> senders_;
  std::function<void()> ended_;

  Phase phase_ = Phase::kLocking;
  std::shared_ptr<Attempt> attempt_;  // null between two
  bool waits_for_locks_ = false;
  bool needs_large_copies_ = false;
  CopyTurns::Turn turn_;
  MonoTime runs_until_{};
  std::size_t decided_bytes_ = 0;  // its share of the home's
  std::string obstacle_;           // why the last attempt has failed
  Guard guard_;
};

}  // namespace ringhold
