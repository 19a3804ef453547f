// RequestRunner: takes one client's parsed requests. It finds each command's row, checks arity and access,
// and answers commands about the connection. Transactions, blocking commands and subscriptions go to the
// class for each, and all other commands to the SessionBackend. Owned by the client's session.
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

  // Executes the parser's current request. False if it must wait.
  bool run(Args args);
  // Replies with an error, and aborts the open transaction. `row` is null if the command is unknown.
  void refuse(const CommandRow* row, std::string_view error);

  // The command that the client is blocked in, or null.
  BlockedCommand* blocked() const {
    return blocked_ != nullptr && blocked_->is_active() ? blocked_.get() : nullptr;
  }
  // Whether CLIENT PAUSE holds the next command.
  bool is_paused() const { return pause_ != nullptr && pause_->is_holding(); }
  // The client has got other rules. False if they do not allow what it listens to, or waits for.
  bool on_users_changed();
  // The client has logged in. False if that has changed its tenant while it listens, watches or queues.
  bool follow_tenant();
  // Replies have left the queue.
  void on_replies() {
    if (blocked_ != nullptr) blocked_->on_replies();
    if (tracker_ != nullptr) tracker_->on_replies();
    if (subscriber_ != nullptr) subscriber_->on_replies();
  }
  // The session is ending: see BlockedCommand::finish.
  void finish();
  // All that is kept for the client beside its replies and its commands at the shards.
  std::size_t held_bytes() const { return keeps_memory_ ? kept_bytes() : 0; }
  // Sets the parser's limit for clients that have authenticated.
  void set_bulk_bytes_max(std::size_t bytes_max);
  std::size_t bulk_bytes_max() const { return bulk_bytes_max_; }
  // Whether the client counts as one that only monitors (is_monitoring).
  void set_monitoring(bool monitors);
  // Updates the buffer sizes in the client's state.
  void measure_buffers();
  // For ClientState::names.
  std::shared_ptr<const ClientNames> names() const;

 private:
  bool is_plain(const CommandRow& row) const;
  bool run_other(Args args);
  bool must_wait(const CommandRow& row, Args args);
  // Reserves what executing the command takes, beside a reply from a shard. False if there is no room.
  bool reserve(const CommandRow& row, Args args);
  std::size_t kept_bytes() const;
  void begin_request();
  void end_request();
  // The error for a command that the client may not use; for EXEC, also for one in its queue. Else empty.
  std::string why_refused(const CommandRow& row, Args args);
  // For REST GET and HEAD: adds the types that the client may not read.
  Args with_hidden_types(const CommandRow& row, Args args, std::string& types);
  // The selected database, or the one that the open transaction has selected.
  Database next_database() const {
    return is_in_transaction() ? transactions_->next_database() : client_.database;
  }
  // Executes or queues a command that is in its full form.
  void accept(const CommandRow& row, Args args);
  // The same for a client that has an EventRecorder, or needs one now.
  void accept_recorded(const CommandRow& row, Args args);
  void run_twin(const CommandRow& row, Args args);
  void call_script(const CommandRow& row, Args args);
  // Replies with an error that Redis finds only when it executes the command.
  void fail(const CommandRow& row, Args args, std::string_view error);
  void publish(const CommandRow& row, Args args);
  // `shown`: the command as the client sent it, for statistics and logs.
  void dispatch(const CommandRow& row, Args args, const CommandRow& shown);
  void execute(const CommandRow& row, Args args);
  void begin_command(const CommandRow& shown, CommandId id);
  void end_command(const CommandRow& row, Args args, const CommandRow& shown);
  void sample_keys(const CommandRow& row, Args args);
  // Gives a command about the connection to the part that is for it. False if there is none.
  bool delegate(const CommandRow& row, Args args);
  void answer_about_connection(const CommandRow& row, Args args);
  bool is_in_transaction() const { return transactions_ != nullptr && transactions_->is_open(); }
  // A RESP2 client with subscriptions cannot tell other replies from messages.
  bool only_listens() const {
    return subscriber_ != nullptr && client_.version == RespVersion::k2 && subscriber_->has_subscriptions();
  }
  TransactionRunner& transactions();
  ClientPause& pause();
  void reset();

  const SessionEnvironment& environment_;
  ClientState& client_;
  RequestParser& parser_;
  CommandTimer& timer_;
  ReplyStream& replies_;
  SessionBackend& backend_;
  ClientAccess access_{environment_, client_, replies_};
  // These are created on first use.
  std::unique_ptr<TransactionRunner> transactions_;
  std::unique_ptr<BlockedCommand> blocked_;
  std::unique_ptr<Subscriber> subscriber_;
  std::unique_ptr<ClientTracker> tracker_;
  std::unique_ptr<Monitor> monitor_;
  std::unique_ptr<ClientPause> pause_;
  std::unique_ptr<EventRecorder> events_;
  std::unique_ptr<TenantLimits> limits_;     // null without a tenant
  TenantId tenant_ = kNoTenant;              // as of follow_tenant()
  std::vector<std::string_view> rewritten_;  // the full form of a short form, or an internal command
  std::size_t bulk_bytes_max_ = limits::kBulkBytesMax;
  // The memory of the last command that the process keeps or answers itself, until the reply before this
  // mark.
  std::size_t command_bytes_ = 0;
  Ticket command_mark_ = 0;
  bool keeps_memory_ = false;   // a command has been more than plain
  bool monitors_ = false;       // the last command was a monitoring one; or HTTP, and none yet
  bool has_new_rules_ = false;  // since MULTI
  bool is_finishing_ = false;
};

}  // namespace ringhold
