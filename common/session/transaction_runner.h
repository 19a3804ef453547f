// TransactionRunner: executes a client's WATCH, MULTI and EXEC. It is created for the first of these
// commands.
//
// EXEC usually becomes one command for one shard (transaction.h). But shards do not handle commands about the
// connection or the process (SELECT, CLIENT, CONFIG, INFO), so a transaction that contains any of them is
// executed in steps:
//
//   EXEC ─▶ the shard executes its commands as one ─▶ the session answers the others ─▶ one reply, in order
//             └ nil or an error: that is the reply to EXEC, and the session answers nothing
//
// Commands that have to precede those of the shard are answered first (Transaction::early_commands).
// A transaction without keys needs no shard. The client's next command and its messages wait until the end.
#pragma once

#include <map>

#include "common/reactor/scheduler.h"
#include "common/session/command_timer.h"
#include "common/session/reply_stream.h"
#include "common/session/transaction.h"

namespace ringhold {

class TransactionRunner final : private ReplyFilter {
 public:
  // A callback that executes a command which has passed all checks. `shown` is the command as the client sent
  // it.
  using Dispatch = std::function<void(const CommandRow& row, Args args, const CommandRow& shown)>;
  // A callback that passes a command to the backend.
  using Execute = std::function<void(const CommandRow& row, Args args)>;

  TransactionRunner(Scheduler& scheduler, ServerStats& stats, CommandTimer& timer, ClientState& client,
                    ReplyStream& replies, SessionBackend& backend, Dispatch dispatch, Execute execute)
      : scheduler_(scheduler),
        stats_(stats),
        timer_(timer),
        client_(client),
        replies_(replies),
        backend_(backend),
        dispatch_(std::move(dispatch)),
        execute_(std::move(execute)) {}

  void add_names(ClientNames& names) const { transaction_.add_names(names); }
  bool is_open() const { return transaction_.is_open(); }
  // Returns true if the command is queued rather than executed.
  bool queues(const CommandRow& row) const;
  // Queues a command and replies. If the command cannot be queued, returns the error with which to refuse it.
  std::string queue(const CommandRow& row, Args args, std::size_t bytes_max);
  // Returns the database in which the next queued command will run.
  Database next_database() const { return transaction_.selected().value_or(client_.database); }
  // Returns the first error that `check` reports for a queued command, or an empty string.
  std::string first_refusal(const std::function<std::string(const CommandRow&, Args, Database)>& check);
  // Returns true if `test` is true for any queued command.
  bool has_queued(const std::function<bool(const CommandRow&, Args)>& test);
  // Called when a command was refused. EXEC will then execute nothing.
  void abort() { transaction_.abort(); }
  // Called when a WATCH was refused. The next EXEC will then execute nothing.
  void fail_watch() { transaction_.fail_watch(); }
  // Discards the transaction, and stops watching keys.
  void end();
  // Returns true if no command is queued or being executed, and no key is watched.
  bool is_empty() const {
    return stepwise_exec_ == nullptr && transaction_.commands() == 0 && !transaction_.watches();
  }

  // Returns the command that EXEC would send to a shard now, or null if EXEC would fail.
  const CommandRow* exec_row() const;
  // Returns true if EXEC must wait for earlier replies, so that its changes to the connection do not affect
  // the earlier commands.
  bool must_exec_wait() const {
    return transaction_.needs_session(client_.database) && !replies_.queue().empty();
  }
  // Executes the queued commands. Returns false if there is nothing to execute. The caller then gets the
  // reply from answer().
  bool exec(const CommandRow& row);
  // Replies to MULTI, DISCARD, UNWATCH, and an EXEC with nothing to execute.
  void answer(const CommandRow& row);
  void watch(const CommandRow& row, Args args);
  std::size_t held_bytes() const;
  // Returns the memory that EXEC would need now.
  std::size_t exec_memory_bytes() const {
    return backend_.request_copies() * transaction_.combined_bytes() + transaction_.bytes_to_combine();
  }

 private:
  // The state of an EXEC that contains commands about the connection or the process. The shard executes its
  // commands together, and the session executes the other commands one by one. Each of these is a step.
  struct StepwiseExec {
    StepwiseExec(Transaction&& executed, ByteBuffer& out, Database selected)
        : transaction(std::move(executed)), reply(out), database(selected) {}

    Transaction transaction;
    ByteBuffer& reply;                              // The reply to EXEC so far.
    Database database;                              // The database that was selected before EXEC.
    Stamp stamp;                                    // The client's stamp, which is for the shard's commands.
    bool is_shard_due = transaction.needs_shard();  // True until the shard gets its commands.
    std::size_t shard_reply_start = 0;              // Where the shard's reply begins in `reply`.
    std::string shard_reply;
    std::vector<std::string_view> shard_replies;  // The elements of shard_reply.
    std::string time_reply;                       // The first reply to TIME, which later ones repeat.
    std::size_t next_shard_reply = 0;
    std::size_t next_command = 0;
    std::size_t reserved_bytes = 0;  // The number of bytes that are reserved for `reply`.
    // The command that the session is executing, or null while the shard executes its commands.
    const CommandRow* row = nullptr;
    bool is_in_execute_step = false;  // True while execute_step() is on the stack.
    bool is_answered = false;         // True if the deferred reply arrived before execute_step() returned.
  };

  // Begins an EXEC that contains commands about the connection or the process. See StepwiseExec.
  void begin_steps(const CommandRow& exec);
  // Executes the shard's commands or one of the session's commands of an EXEC. Returns false if the reply
  // will arrive later.
  bool execute_step(const CommandRow& row, Args args);
  // If there is no memory for the reply, closes the connection and returns false.
  bool reserve_reply(std::size_t bytes);
  // Called with the deferred reply to a command that execute_step() has started.
  void complete_step(std::string_view reply);
  // Passes the shard's commands to the backend as soon as it takes them.
  void begin_shard_step();
  // Executes WAIT or WAITAOF without waiting, as Redis does in a transaction.
  void count_copies(const CommandRow& row, Args args);
  // Splits the shard's reply into the replies of its commands, and continues with the session's commands.
  void end_shard_step();
  // Executes the session's commands of the EXEC until one of them defers its reply.
  void continue_steps();
  // Replaces the reply that TIME has just written by the first such reply of the transaction.
  void keep_time_still(std::size_t reply_start);
  // Sends the combined reply to EXEC.
  void end_steps();
  // Stores the states of the keys from the shard's reply to WATCH, and returns the reply for the client.
  std::string_view end_watch(std::string_view reply);
  // Adds the commands of an executed transaction to the statistics, as Redis does. `reply` is the reply to
  // EXEC.
  void record_executed(std::span<const CommandId> ids, std::string_view reply);
  void on_deferred(Ticket ticket) override;
  std::string_view on_reply(Ticket ticket, std::string_view reply) override;

  Scheduler& scheduler_;
  ServerStats& stats_;
  CommandTimer& timer_;
  ClientState& client_;
  ReplyStream& replies_;
  SessionBackend& backend_;
  Dispatch dispatch_;
  Execute execute_;
  Transaction transaction_;
  std::unique_ptr<StepwiseExec> stepwise_exec_;
  std::unique_ptr<Timer> shard_step_timer_;    // Null until begin_shard_step() has had to wait.
  std::vector<std::string> keys_to_watch_;     // The keys of the WATCH in flight.
  std::vector<CommandId> commands_to_record_;  // The commands of the EXEC that is being dispatched.
  std::map<Ticket, std::vector<CommandId>> execs_in_flight_;  // The commands of each EXEC in flight.
};

}  // namespace ringhold
