// TransactionRunner: carries out a client's WATCH, MULTI and EXEC. Created for the first such command.
//
// EXEC usually is one command for one shard (transaction.h). But no shard knows commands about the connection
// or the process (SELECT, CLIENT, CONFIG, INFO), so a transaction with those is executed in steps:
//
//   EXEC ─▶ the shard executes its commands as one ─▶ the session answers the others ─▶ one reply, in order
//             └ nil or an error: that is the reply to EXEC, and the session answers nothing
//
// A transaction without keys needs no shard. The client's next command and its messages wait until the end.
#pragma once

#include <map>

#include "common/session/command_timer.h"
#include "common/session/reply_stream.h"
#include "common/session/transaction.h"

namespace ringhold {

class TransactionRunner final : private ReplyFilter {
 public:
  // Executes a command that has passed all checks. `shown`: the command as the client sent it.
  using Dispatch = std::function<void(const CommandRow& row, Args args, const CommandRow& shown)>;
  // Gives a command to the backend.
  using Execute = std::function<void(const CommandRow& row, Args args)>;

  TransactionRunner(ServerStats& stats, CommandTimer& timer, ClientState& client, ReplyStream& replies,
                    SessionBackend& backend, Dispatch dispatch, Execute execute)
      : stats_(stats),
        timer_(timer),
        client_(client),
        replies_(replies),
        backend_(backend),
        dispatch_(std::move(dispatch)),
        execute_(std::move(execute)) {}

  void add_names(ClientNames& names) const { transaction_.add_names(names); }
  bool is_open() const { return transaction_.is_open(); }
  // Whether the command is queued rather than executed.
  bool queues(const CommandRow& row) const;
  // Queues a command and replies; or returns the error to refuse it with.
  std::string queue(const CommandRow& row, Args args, std::size_t bytes_max);
  // The database of the next command that is queued.
  Database next_database() const { return transaction_.selected().value_or(client_.database); }
  // The first error that `check` has for a queued command; empty if it has none.
  std::string first_refusal(const std::function<std::string(const CommandRow&, Args, Database)>& check);
  // Whether `test` holds for a queued command.
  bool has_queued(bool (*test)(const CommandRow&, Args));
  // A command was refused: EXEC will execute nothing.
  void abort() { transaction_.abort(); }
  // A WATCH was refused: the next EXEC will execute nothing.
  void fail_watch() { transaction_.fail_watch(); }
  // Discards the transaction, and stops watching keys.
  void end();
  // Whether no command is queued or being executed, and no key is watched.
  bool is_empty() const {
    return steps_ == nullptr && transaction_.commands() == 0 && !transaction_.watches();
  }

  // The command that EXEC would send to a shard now; null if EXEC would fail.
  const CommandRow* exec_row() const;
  // Whether EXEC must wait for earlier replies: its changes to the connection must not affect those commands.
  bool must_exec_wait() const {
    return transaction_.needs_session(client_.database) && !replies_.queue().empty();
  }
  // Executes the queued commands. False if there is nothing to execute: then answer() has the reply.
  bool exec(const CommandRow& row);
  // MULTI, DISCARD, UNWATCH, and EXEC with nothing to execute.
  void answer(const CommandRow& row);
  void watch(const CommandRow& row, Args args);
  std::size_t held_bytes() const;
  // The memory that EXEC would take now.
  std::size_t bytes_to_exec() const {
    return backend_.request_copies() * transaction_.combined_bytes() + transaction_.bytes_to_combine();
  }

 private:
  // An EXEC that is executed in steps.
  struct Steps {
    Steps(Transaction&& executed, ByteBuffer& out, Database selected)
        : transaction(std::move(executed)), reply(out), database(selected) {}

    Transaction transaction;
    ByteBuffer& reply;  // to EXEC, as far as it is known
    Database database;  // that was selected before EXEC
    std::string shard_reply;
    std::vector<std::string_view> shard_replies;  // its elements
    std::size_t next_shard_reply = 0;
    std::size_t next_command = 0;
    std::size_t reserved = 0;         // of `reply`
    const CommandRow* row = nullptr;  // of the current step; null for the shard's step
    bool is_starting = false;         // execute_step() is on the stack
    bool is_answered = false;         // ... and the deferred reply has come already
  };

  void begin_steps(const CommandRow& exec);
  // False if the reply comes later.
  bool execute_step(const CommandRow& row, Args args);
  // False if the connection was closed, because the reply has no room.
  bool reserve_reply(std::size_t bytes);
  void complete_step(std::string_view reply);
  void end_shard_step();
  void continue_steps();
  void end_steps();
  // Stores the states of the keys from the shard's reply to WATCH, and returns the reply for the client.
  std::string_view end_watch(std::string_view reply);
  // Counts the commands of an executed transaction, as Redis does. `reply`: to EXEC.
  void record_executed(std::span<const CommandId> ids, std::string_view reply);
  void on_deferred(Ticket ticket) override;
  std::string_view on_reply(Ticket ticket, std::string_view reply) override;

  ServerStats& stats_;
  CommandTimer& timer_;
  ClientState& client_;
  ReplyStream& replies_;
  SessionBackend& backend_;
  Dispatch dispatch_;
  Execute execute_;
  Transaction transaction_;
  std::unique_ptr<Steps> steps_;
  std::vector<std::string> to_watch_;                   // keys of the WATCH in flight
  std::vector<CommandId> to_record_;                    // commands of the EXEC that is being dispatched
  std::map<Ticket, std::vector<CommandId>> in_flight_;  // commands of each EXEC in flight
};

}  // namespace ringhold
