// ProposalQueue is the only path into a shard's log. Batches of commands and all other entries wait here in a
// single order, and only pump() takes them out, from the front.
//
//   submit() ─▶ the open batch ─┐                 ┌─▶ runs ahead, once all before it has run ─┐
//   add() ────▶ an entry ───────┴─▶ queued_ ─▶ pump() ────────────────────────────────────────┴─▶ proposed_
//
// A batch "runs ahead" if the leader executes it before proposing it, as is necessary for scripts. Nothing
// overtakes a batch that waits to run ahead. Every proposal ends in one of three ways: it is applied, it is
// returned to its clients when the leader steps down, or it is given up at its deadline.
//
// The Replica owns the only instance, which runs on the server's loop. Callbacks from the driver never call
// pump(), because the driver is in the middle of a step then.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/raft_io/driver.h"
#include "common/base/guard.h"
#include "common/reactor/wait_report.h"
#include "common/reactor/world.h"
#include "dataserver/replica/batch_pace.h"
#include "dataserver/replica/command_outcomes.h"
#include "dataserver/replica/replicated_store.h"

namespace ringhold {

// Called once, in a later callback. `is_applied` is false if the entry was not committed, or if its outcome
// is unknown.
using ProposalDone = std::function<void(bool is_applied)>;

class ProposalQueue {
 public:
  // The queue's dependencies. All of them must outlive the queue.
  struct Dependencies {
    raft_io::Driver& driver;
    ReplicatedStore& state;
    CommandOutcomes& outcomes;
    // The script engine and the memory limit. The leader needs them to execute a batch before its commit.
    const ScriptMeans& scripts;
    // Returns the timestamp for a new log entry.
    std::function<UnixMs()> next_log_time;
    // Called when the leader has executed a command before its commit. See ReplicaOwner::on_ran_ahead.
    std::function<void()> on_ran_ahead;
    std::chrono::milliseconds deadline;  // The longest wait for a majority.
  };
  ProposalQueue(const World& world, Dependencies dependencies);

  // Returns true if this replica may propose entries.
  bool leads() const {
    return core() != nullptr && core()->is_leader() && !driver_.faulty() && !state_.is_lost() &&
           !driver_.is_rebuilding() && !driver_.has_spoiled_term();
  }

  // --- adding to the queue ---
  // Precondition: leads(). It never changes the shard's state.
  void submit(const ReplicaCommand& command, ReplicaClient& client, std::uint64_t tag);
  // Adds an entry that is not a batch. The entry follows all commands that were submitted before it. If
  // `is_barrier` is true, later commands follow the entry. Otherwise they may still join a batch that is
  // ahead of the entry.
  void add(std::string payload, bool is_barrier, ProposalDone done);
  // Adds the entry that raises the log's level, as a barrier. While the log is below kOldestPeerLevel, this entry
  // goes first and all other proposals wait for it, so nothing else is ever written at an older level.
  // Precondition: leads().
  void add_level(ReleaseLevel level, ProposalDone done);
  // Adds a batch without commands, which advances the log time. Precondition: leads() and !has_batch().
  void add_empty_batch();

  // --- removing from the queue ---
  // Moves proposals from the queue into the log, until the queue is empty or its first proposal has to wait.
  // Must not be called from a callback of the driver.
  void pump();
  // Ends the commands and entries that have waited for a whole deadline. Must be called periodically.
  void end_overdue();
  // Returns all unproposed commands to their clients. Must be called when this replica loses the leadership.
  void give_back_unproposed();
  // Ends all batches. Must be called before the state is rebuilt, because the batches in the log will then
  // produce no replies.
  void give_up_batches();
  // Aborts the running script.
  void end_script();
  // Stops all callbacks to `client`. Its commands are still executed.
  void forget(const ReplicaClient& client);

  // --- replies: see ReplyTaker ---
  // Called before a batch is applied. Returns true if this leader has proposed the batch, and so wants its
  // replies.
  bool is_own(const BatchHead& head);
  // Ends the next command of the batch that is being applied, with this outcome.
  void take(CommandEnd end, std::string_view text, const Stamp& stamp = {}) {
    outcomes_.end(replying_batch_->commands[replies_taken_++], end, text, stamp);
  }
  // Returns Call::noloop_client of the command that is being executed, or 0 if it is not known.
  std::uint64_t noloop_client() const;

  // --- state ---
  // Returns true if any batch of commands is queued or has not been applied yet.
  bool has_batch() const;
  // Returns true if batches are being committed, but more slowly than commands arrive.
  bool has_backlog() const { return leads() && world_.clock.turn_time() < backlog_until_; }
  // Returns true if a command that is submitted now joins a batch that the leader will execute before its
  // commit.
  bool will_run_ahead() const { return open_batch_ != nullptr && open_batch_->runs_ahead; }
  // Returns true while the leader executes a batch before its commit.
  bool is_running_ahead() const { return !queued_.empty() && queued_.front().is_running; }
  // Returns the size of all batches and entries that have not been applied yet.
  std::size_t bytes() const { return bytes_ + (open_batch_ == nullptr ? 0 : open_batch_->writer.bytes()); }
  void report_waits(WaitReport& waits) const;

 private:
  // A batch of commands, or any other entry.
  struct Proposal {
    // A random number that identifies the proposal. A batch carries it in its head.
    std::uint64_t origin = 0;
    // When the proposal was queued.
    MonoTime since{};
    // The log entries into which the proposal is split. Empty while a batch still accepts commands, or is
    // being executed before its commit.
    std::vector<raft::Payload> parts;
    std::size_t parts_proposed = 0;
    std::size_t parts_applied = 0;
    ProposalDone done;  // Null for a batch.
    bool raises_level = false;

    // Collects the commands until the batch is encoded for the log ("sealed").
    BatchWriter writer;
    // The encoded batch, with the commands as the clients have sent them.
    raft::Payload payload;
    std::vector<PendingCommand> commands;
    // True if the leader executes the batch before its commit. See must_run_ahead().
    bool runs_ahead = false;
    // How all commands together may grow the store.
    Growth growth;
    // The databases of all commands.
    DatabaseSet databases;
    // The databases of the commands that may add data.
    DatabaseSet growing_databases;
    // True while the leader is executing the batch before its commit. The batch is not in the log yet.
    bool is_running = false;
    // The term in which the batch began to run.
    raft::Term term;
    // When the batch stopped accepting commands and was encoded for the log.
    MonoTime sealed_at{};
    UnixMs first_deadline = INT64_MAX;  // The earliest deadline of a stamped command.

    bool is_batch() const { return !done; }
    void write(const BatchCommand& command) {
      writer.add(command);
      if (command.stamp.session != 0 && command.stamp.deadline < first_deadline)
        first_deadline = command.stamp.deadline;
    }
  };
  using Proposals = std::list<Proposal>;

  const raft::Core* core() const { return driver_.core(); }
  Proposal& begin_batch(Proposals::iterator before);
  void write_batch_head(Proposal& batch);
  // Makes later commands start a new batch.
  void close_open_batch();
  // Schedules a call of pump() for the end of this event-loop turn.
  void pump_at_turn_end();
  // Returns true if the open batch should wait for more commands before it is proposed.
  bool should_keep_gathering();

  // Returns what the first proposal in the queue is waiting for, or an empty string if it can proceed.
  std::string_view why_front_waits() const;
  // Returns true if the leader must execute the batch before its commit.
  bool must_run_ahead(const Proposal& batch) const;
  // Returns true if executing the batch before its commit would spare later scripts a wait.
  bool prefers_to_run_ahead(const Proposal& batch) const;
  // Returns true if every proposal in the log that is not applied yet has been executed already.
  bool has_executed_all_proposed() const;
  // Returns true if the state is ready for a batch to run ahead.
  bool may_run_ahead() const;
  // Returns true if another batch may be proposed although earlier batches may not be committed yet.
  bool may_overlap() const;
  void advance_first_proposal();
  // Sets the batch's time and encodes the batch for the log. No command can join it afterwards.
  void seal(Proposal& batch);
  void split_into_entries(Proposal& proposal, const raft::Payload& payload);
  void propose_next_entry();
  void on_entry_ended(std::uint64_t origin, std::size_t bytes, raft_io::ProposalEnd end);
  void record_commit(const Proposal& batch);

  // Executes the batch on the leader before the batch is proposed.
  void run_ahead(Proposal& batch);
  // Called after each command of a batch that is executed before its commit. Wakes blocked clients.
  void after_command(RunningBatch& running, std::size_t position, std::string_view reply);
  void insert_into_running_batch(const ReplicaCommand& command, ReplicaClient& client, std::uint64_t tag);
  // Called when the leader has executed the first batch. `in_log` is the payload to propose for the batch.
  void on_ran_ahead(std::string in_log);
  // Tells the TenantTimeLimit which databases have commands that wait for the running script.
  void report_waiting_databases() const;
  // Moves all commands after the first `executed` into a new batch, which is proposed next.
  void requeue_unexecuted(Proposal& batch, std::size_t executed);

  Proposal* find_proposal(std::uint64_t origin);
  // Removes the proposal from the queue, including its parts that have not been proposed yet.
  Proposal remove(Proposal& proposal);
  // Removes a proposal that was not applied or whose outcome is unknown, and reports `end` to its clients.
  void fail(Proposal& proposal, CommandEnd end);
  void schedule_done_callback(Proposal& entry, bool is_applied);
  // Returns true if commands were delayed since the last call because a server was busy, and not because a
  // majority is missing.
  bool was_delayed_by_work();
  void drop_overdue_commands(Proposal& batch, MonoTime since);
  // Lets the clients withdraw their queued commands, because a deadline has passed. See
  // ReplicaClient::recall.
  void recall_late_commands(UnixMs time);
  // Rewrites an unsealed batch without the commands for which `keeps` returns false. `keeps` must end each of
  // these commands.
  void retain_commands(Proposal& batch,
                       const std::function<bool(PendingCommand&, const BatchCommand&)>& keeps);

  World world_;
  raft_io::Driver& driver_;
  ReplicatedStore& state_;
  CommandOutcomes& outcomes_;
  const ScriptMeans& scripts_;
  std::function<UnixMs()> next_log_time_;
  std::function<void()> on_command_ran_ahead_;
  std::chrono::milliseconds deadline_;

  // The proposals that are not completely in the log. Only the first may be running, or be partly proposed.
  Proposals queued_;
  // The proposals whose log entries have all been proposed, but not all applied.
  Proposals proposed_;
  // The batch in `queued_` that accepts new commands, or null.
  Proposal* open_batch_ = nullptr;
  // The size of the proposals in both lists, except `open_batch_`.
  std::size_t bytes_ = 0;
  // The total size of the log entries that have been passed to the Raft driver, and have not ended yet.
  std::size_t proposed_bytes_ = 0;
  // The batch that is being applied, and whose replies take() receives.
  Proposal* replying_batch_ = nullptr;
  // The number of replies that `replying_batch_` has received.
  std::size_t replies_taken_ = 0;
  // The batch that the leader is executing before its commit, into which submit() inserts. Set only between
  // two of its commands.
  RunningBatch* batch_for_insertions_ = nullptr;

  // Decides whether batches may overlap.
  BatchPace pace_;
  // Retries pump() when the queue waits for something that no callback reports.
  std::unique_ptr<Timer> retry_timer_;
  // True while pump() is on the call stack.
  bool is_pumping_ = false;
  bool is_pump_scheduled_ = false;
  // True while `open_batch_` waits for the end of this event-loop turn, or for more commands.
  bool is_gathering_ = false;
  // The latest time until which `open_batch_` may wait for more commands.
  MonoTime gather_until_{};
  // The number of commands in `open_batch_` at the last check.
  std::size_t commands_at_last_check_ = 0;
  // True if end_script() has aborted a script of the running batch. That script might never have finished.
  bool has_aborted_script_ = false;

  // The value of Clock::busy_time at the last call of end_overdue().
  std::chrono::microseconds busy_time_{0};
  // When commands were last delayed by work (see was_delayed_by_work). Deadlines count from this time at the
  // earliest.
  MonoTime delayed_by_work_at_{};
  // has_backlog() returns true until this time.
  MonoTime backlog_until_{};
  Guard guard_;
};

}  // namespace ringhold
