// RequestRunner: executes one client's parsed requests. It looks up each command, checks its arity and the
// client's access, and answers commands about the connection. It passes transactions, blocking commands and
// subscriptions to their own classes, and all other commands to the SessionBackend. The client's session owns
// it.
#pragma once

#include "common/resp/request_parser.h"
#include "common/session/access.h"
#include "common/session/blocked_command.h"
#include "common/session/client_tracker.h"
#include "common/session/event_recorder.h"
#include "common/session/monitor.h"
#include "common/session/session_environment.h"
#include "common/session/subscriber.h"
#include "common/session/tenant_limits.h"
#include "common/session/transaction_runner.h"

namespace ringhold {

class RequestRunner {
 public:
  RequestRunner(const SessionEnvironment& environment, ClientState& client, RequestParser& parser,
                CommandTimer& timer, ReplyStream& replies, SessionBackend& backend)
      : environment_(environment),
        client_(client),
        parser_(parser),
        timer_(timer),
        replies_(replies),
        backend_(backend) {}
  ~RequestRunner() { set_monitoring(false); }
  RequestRunner(const RequestRunner&) = delete;
  RequestRunner& operator=(const RequestRunner&) = delete;

  // Executes the parser's current request. Returns false if the request must wait.
  bool run(Args args);
  // Replies with an error, and aborts the open transaction. `row` is null if the command is unknown.
  void refuse(const CommandRow* row, std::string_view error);

  // Returns the command that the client is blocked in, or null.
  BlockedCommand* blocked() const {
    return blocked_ != nullptr && blocked_->is_active() ? blocked_.get() : nullptr;
  }
  // Returns true if CLIENT PAUSE is holding the next command.
  bool is_paused() const { return pause_ != nullptr && pause_->is_holding(); }
  // Called when the client's rules have changed. Returns false if the new rules forbid one of its
  // subscriptions or its blocked command.
  bool on_users_changed();
  // Call this after a login. Returns false if the login changed the client's tenant while the client has
  // subscriptions, tracking, watched keys or queued commands.
  bool update_tenant();
  // Called when replies have left the queue.
  void on_replies() {
    if (blocked_ != nullptr) blocked_->on_replies();
    if (tracker_ != nullptr) tracker_->on_replies();
    if (subscriber_ != nullptr) subscriber_->on_replies();
  }
  // See BlockedCommand for these two functions.
  void on_output_sent() {
    if (blocked_ != nullptr) blocked_->on_output_sent();
  }
  void on_closed(const Error& why) {
    if (blocked_ != nullptr) blocked_->on_closed(why);
  }
  // Called when the session is ending. See BlockedCommand::finish().
  void finish();
  // Returns the memory that is held for the client, other than its replies and its commands at the shards.
  std::size_t held_bytes() const { return may_hold_memory_ ? count_held_bytes() : 0; }
  // Sets the parser's limit for clients that have authenticated.
  void set_bulk_bytes_max(std::size_t bytes_max);
  std::size_t bulk_bytes_max() const { return bulk_bytes_max_; }
  // Sets whether the client counts as a monitoring client in statistics (see is_monitoring()).
  void set_monitoring(bool monitors);
  // Updates the buffer sizes in the client's state.
  void measure_buffers();
  // Returns the value for ClientState::names.
  std::shared_ptr<const ClientNames> names() const;

 private:
  // Returns true if no transaction is open, and the command needs no rewriting or other special handling.
  bool runs_as_sent(const CommandRow& row) const;
  bool run_slow_path(Args args);
  bool must_wait(const CommandRow& row, Args args);
  // Reserves the memory that executing the command needs, not counting a reply from a shard. Returns false if
  // there is not enough.
  bool reserve_memory(const CommandRow& row, Args args);
  std::size_t count_held_bytes() const;
  void begin_request();
  void end_request();
  // Returns the error if the client may not use the command, and otherwise an empty string. For EXEC, it also
  // checks the queued commands.
  std::string why_refused(const CommandRow& row, Args args);
  // The user's rules may forbid reading some data types. For REST GET and HEAD, this function returns the
  // arguments with an added option that lists these types.
  Args with_hidden_types(const CommandRow& row, Args args, std::string& types);
  // Returns the selected database, or the database that the open transaction has selected.
  Database next_database() const {
    return is_in_transaction() ? transactions_->next_database() : client_.database;
  }
  // Executes a command, or queues it in the open transaction. A short form, such as `SET key value 60`, must
  // already have been expanded to the full command.
  void execute_or_queue(const CommandRow& row, Args args);
  // Like execute_or_queue(), for a client that has an EventRecorder or needs one now.
  void execute_or_queue_with_events(const CommandRow& row, Args args);
  // Executes the variant of a command that has its own row in the command table, such as XREAD with BLOCK.
  void run_as_twin_command(const CommandRow& row, Args args);
  void call_script(const CommandRow& row, Args args);
  // Replies with an error that Redis finds only when it executes the command.
  void reply_with_execution_error(const CommandRow& row, Args args, std::string_view error);
  void publish(const CommandRow& row, Args args);
  // `shown` is the command as the client sent it, which statistics and logs use.
  void dispatch(const CommandRow& row, Args args, const CommandRow& shown);
  void execute(const CommandRow& row, Args args);
  void begin_command(const CommandRow& shown, CommandId id);
  void end_command(const CommandRow& row, Args args, const CommandRow& shown);
  // Adds the command's keys to the process's sample of recently used keys.
  void sample_keys(const CommandRow& row, Args args);
  // Passes a command about the connection to the helper object that handles it. Returns false if no helper
  // does.
  bool delegate_to_helper(const CommandRow& row, Args args);
  void answer_about_connection(const CommandRow& row, Args args);
  bool is_in_transaction() const { return transactions_ != nullptr && transactions_->is_open(); }
  // Returns true for a RESP2 client with subscriptions. It is restricted to a few commands, because it cannot
  // tell other replies from messages.
  bool is_in_subscriber_mode() const {
    return subscriber_ != nullptr && client_.version == RespVersion::k2 && subscriber_->has_subscriptions();
  }
  TransactionRunner& transactions();
  ClientPause& pause();
  // Implements RESET for tracking, MONITOR, transactions and subscriptions.
  void reset();

  const SessionEnvironment& environment_;
  ClientState& client_;
  RequestParser& parser_;
  CommandTimer& timer_;
  ReplyStream& replies_;
  SessionBackend& backend_;
  ClientAccess access_{environment_, client_, replies_};
  // The following helpers are null until their first use.
  std::unique_ptr<TransactionRunner> transactions_;
  std::unique_ptr<BlockedCommand> blocked_;
  std::unique_ptr<Subscriber> subscriber_;
  std::unique_ptr<ClientTracker> tracker_;
  std::unique_ptr<Monitor> monitor_;
  std::unique_ptr<ClientPause> pause_;
  std::unique_ptr<EventRecorder> events_;
  std::unique_ptr<TenantLimits> tenant_limits_;  // Null if the client has no tenant.
  TenantId tenant_ = kNoTenant;                  // The tenant at the last update_tenant().
  // The arguments of a command that was expanded to its full form, or rewritten as an internal command.
  std::vector<std::string_view> rewritten_args_;
  // The size of the largest argument that the client may send once it has authenticated.
  std::size_t bulk_bytes_max_ = limits::kBulkBytesMax;
  // The memory of the last command that the process stores or answers itself. It counts towards the client's
  // memory until the replies before command_mark_ have been sent.
  std::size_t command_bytes_ = 0;
  // The position in the reply queue (ReplyQueue::mark) after the command whose memory is `command_bytes_`.
  Ticket command_mark_ = 0;
  bool may_hold_memory_ = false;  // True once any command may have left memory behind.
  // True if the last command was a monitoring command, or if an HTTP client has sent none yet.
  bool is_monitoring_client_ = false;
  bool has_new_rules_ = false;  // True if the client's rules have changed since MULTI.
  bool is_finishing_ = false;
};

}  // namespace ringhold
