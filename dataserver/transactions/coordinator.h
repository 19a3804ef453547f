// Coordinator handles this server's role in transactions across shards, which arrive wrapped in the ATOMIC
// command. It runs the two-phase commit for the transactions that this server receives, and it answers the
// requests of other shards' coordinators. There is one Coordinator per server, on the server's event loop.
// README.md describes the protocol.
#pragma once

#include <map>
#include <memory>

#include "common/base/guard.h"
#include "dataserver/transactions/lock_recovery.h"
#include "dataserver/transactions/transaction_queue.h"

namespace ringhold {

class Coordinator final : public ShardObserver {
 public:
  Coordinator(const World& world, LocalShard& shard, Router& router);

  // Checks whether an ATOMIC command wraps a command or MULTI block that this shard can execute alone, without locks. If
  // so, returns the wrapped command. Otherwise returns a command whose row is null.
  KnownCommand as_local_transaction(const Call& call);
  // Starts the transaction that an ATOMIC command wraps. The sender may be answered before this function
  // returns. Precondition: this server serves the command's first key.
  void begin(const Call& call, AtomicSender sender);
  // Handles a TRANSACT_STEP command, which is a request from another shard's coordinator. `done` receives the
  // reply in a later callback.
  void handle_step(const Call& call, std::function<void(std::string_view reply)> done);

  // Call this every limits::kHousekeepingInterval.
  void tick();
  void report_waits(WaitReport& waits) const;
  // Returns the largest key that a transaction has recently copied from this shard, if that key is large.
  CopiedKey large_copy() const { return participant_.large_copy(); }

  // Returns a script that often locks all keys, or an empty string.
  std::string locking_script() const { return home_.all_keys.locking_script(world_.clock.turn_time()); }

  void on_leader_changed() override { tick_soon(); }
  void on_ownership_changed() override { tick_soon(); }

 private:
  // The session id and the sequence number of a stamp.
  using StampKey = std::pair<std::uint64_t, std::uint64_t>;

  bool is_idle() const;
  void tick_soon();

  World world_;
  LocalShard& shard_;
  // The ids of the two-phase commits that this server coordinates and that may still commit.
  std::set<Id128> running_attempts_;
  StepLog step_log_;
  ShardWatch shard_watch_;
  Participant participant_;
  StepSender step_sender_;
  Completions completions_;
  LockRecovery lock_recovery_;
  // The references and limits that all transactions of this coordinator share.
  TransactionHome home_;
  TransactionQueue queue_{home_};
  // The transactions that have not been committed or refused yet, keyed by a running number.
  std::map<std::uint64_t, TransactionPtr> open_transactions_;
  std::map<StampKey, OpenTransaction*> transactions_by_stamp_;
  std::uint64_t next_id_ = 0;
  bool is_tick_scheduled_ = false;
  Guard guard_;
};

}  // namespace ringhold
