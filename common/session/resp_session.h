// RespSession: one client connection that speaks RESP, alike at the proxy and at a data server. One that
// speaks HTTP is an HttpStream to it, which speaks RESP too.
//
// It owns the stream, parses requests, checks arity and role, answers commands about the connection itself,
// keeps replies in order, and stops executing while the client does not read them. The derived class executes
// all other commands: execute().
//
// Life: created for an accepted stream; on_closed() tells the owner (SessionOwner), which destroys it by
// Scheduler::defer, never inside one of its callbacks. It lives on the stream's loop.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string_view>
#include <vector>

#include "common/base/check.h"
#include "common/base/guard.h"
#include "common/command/command_table.h"
#include "common/http/http_stream.h"
#include "common/process/audit_log.h"
#include "common/process/authenticator.h"
#include "common/process/client_state.h"
#include "common/process/key_sample.h"
#include "common/process/slowlog.h"
#include "common/process/stats.h"
#include "common/reactor/read_ahead.h"
#include "common/reactor/world.h"
#include "common/resp/reply_source.h"
#include "common/resp/reply_writer.h"
#include "common/resp/request_parser.h"
#include "common/session/command_timer.h"
#include "common/session/connection_commands.h"
#include "common/session/reply_queue.h"
#include "common/session/subscriptions.h"
#include "common/session/transaction.h"
#include "common/session/turn_share.h"

namespace ringhold {

class RespSession;
using Args = std::span<const std::string_view>;

// What all sessions of a loop share; must outlive them.
class SessionOwner {
 public:
  virtual ~SessionOwner() = default;
  virtual void on_session_closed(RespSession& session) = 0;
};

struct SessionEnvironment {
  World& world;
  const Authenticator& authenticator;
  const ServerIdentity& identity;
  ServerStats& stats;
  Slowlog& slowlog;
  TurnShare& turns;
  AuditLog& audit;
  KeySample& keys;
  SessionOwner& owner;
  HttpPages pages;               // for HTTP
  Database first_database = {};  // initially selected
};

class RespSession : public StreamHandler, private TurnShare::Waiter, private ReadAhead::Owner {
 public:
  RespSession(std::uint64_t id, const Address& local, std::unique_ptr<Stream> stream,
              const SessionEnvironment& environment);
  ~RespSession() override;
  RespSession(const RespSession&) = delete;
  RespSession& operator=(const RespSession&) = delete;

  const ClientState& client() const { return client_; }
  // The client's state with up-to-date buffer sizes, for CLIENT LIST.
  ClientState snapshot();

  // Executes requests that have already arrived. Call it once after construction.
  void start() { process(); }
  // Stops executing new requests, and closes the connection when all pending replies have been sent. The
  // client has limits::kCloseTimeout to read them.
  void finish();
  // Closes without waiting for anything (CLIENT KILL).
  void kill();
  // Answers the client's blocking command now, with nil or, if `with_error`, with an error (CLIENT UNBLOCK).
  void unblock(bool with_error);
  // Reports to the stream how much memory is kept for it, for instance by a large reply. Call it at
  // intervals.
  void note_held();
  // Changed by CONFIG SET at run time.
  void set_bulk_bytes_max(std::size_t bytes_max);

  // on_input, on_drained, on_closed: see Stream.
  void on_input() override { process(); }
  void on_drained() override;
  // See Stream. A blocking command is ended first, so that no element is taken for a client that has gone.
  bool on_goodbye() override;
  void on_closed(const Error& why) override;

 protected:
  using Ticket = ReplyQueue::Ticket;

  // Executes a command of any routing except kConnection: writes one reply to reply(), or calls defer() and
  // later complete() with the ticket. `args` are valid only during the call.
  virtual void execute(const CommandRow& row, Args args) = 0;
  // The connection is closed: deferred replies are no longer needed.
  virtual void on_gone() = 0;
  // Whether too many of the client's commands are in progress elsewhere, so that no more requests are read.
  // Call proceed() when it becomes false.
  virtual bool overloaded() const { return false; }
  // Memory of the client's commands that are in progress elsewhere.
  virtual std::size_t bytes_under_way() const { return 0; }
  // Whether this command cannot be executed now. It then waits in the input, with all later ones. Call
  // proceed() when it becomes false.
  virtual bool must_wait(const CommandRow& /*row*/) { return false; }
  // Why the command cannot be queued now, by which its transaction is spoiled; empty: it can be.
  virtual std::string_view why_not_queued(const CommandRow& /*row*/, Args /*args*/) { return {}; }
  // Gets the requests that are executed next, so that their keys can be read ahead. They are valid until the
  // next call, which may have none.
  virtual void prepare(std::span<const Args> /*requests*/) {}
  // The shard of the blocking command with this ticket has nothing for it yet, and lets it wait.
  void note_waiting(Ticket ticket);
  // Has the blocking command with this ticket answered now, with what it has got or with nil. Precondition:
  // it was deferred.
  virtual void end_wait(Ticket /*ticket*/) {}
  // The client leaves while its blocking command waits: ends the command, puts back what it gets meanwhile,
  // and calls `done`, perhaps before this returns.
  virtual void leave_wait(const std::function<void()>& done) { done(); }
  // Subscribes to a channel or pattern: on_message delivers its messages with this number. on_listening is
  // called once, perhaps before this returns.
  virtual void listen(std::uint64_t id, ChannelKind /*kind*/, std::string_view /*name*/) {
    on_listening(id, "-ERR messages are not supported here\r\n");
  }
  // on_listening is called once more, when the client no longer counts as a subscriber.
  virtual void stop_listening(std::uint64_t id) { on_listening(id, {}); }
  // If `error` is empty, the client receives all messages that are sent from now on; else it is a complete
  // reply.
  void on_listening(std::uint64_t id, std::string_view error);
  void on_message(std::uint64_t id, std::string_view channel, std::string_view text);
  // Whether keys of this database may be on different shards.
  virtual bool is_spread(Database /*database*/) const { return false; }
  // Whether a script keeps the selected database busy for too long. If so, PING comes to execute().
  virtual bool awaits_script() const { return false; }
  // The time for TIME, for expiring keys, and for the deadlines of stamps.
  virtual UnixMs key_time() { return world().clock.wall_ms(); }

  // Call it within execute(), at most once: the writer for an immediate reply.
  ReplyWriter reply() {
    INVARIANT(reply_buffer_ == nullptr);
    reply_buffer_ = execution_ == nullptr && replies_.empty() ? &stream_->output() : &held_reply();
    reply_start_ = reply_buffer_->size();
    return {*reply_buffer_, client_.version};
  }
  // Within execute(): whether the reply may be written in pieces. Then call reply_slowly() instead of writing
  // to the result of reply(); the client's next command waits until everything has been sent.
  bool may_reply_slowly() const { return replies_.empty() && client_.reply_mode == ReplyMode::kOn; }
  void reply_slowly(std::unique_ptr<ReplySource> source);
  // Within execute(): takes over the memory that contains an argument, if possible.
  LargeBytes take_argument(std::string_view argument);
  // Within execute(): announces a later reply.
  Ticket defer();
  void complete(Ticket ticket, std::string_view reply);
  // Before complete(): whether the command belongs in the slow log. If so, call record_slow() with its
  // arguments, if they are still available; otherwise the log shows only its name.
  bool was_slow(Ticket ticket) const;
  void record_slow(Ticket ticket, Args args);
  // Holds back later requests until release(). Calls can be nested.
  void hold() { ++holds_; }
  void release();
  // Within execute() and must_wait(): the command's position in everything that the client has sent, and how
  // much of that has arrived. fresh_time() was read from the clock afterwards.
  std::uint64_t position() const { return consumed_; }
  std::uint64_t received() const { return consumed_ + stream_->input().size(); }
  MonoTime fresh_time() const { return timer_.read_at(); }
  // Continues executing requests, if possible.
  void proceed() { process(); }

  // Within execute(): DEBUG SLEEP and SHUTDOWN, for both kinds of process.
  void sleep(Args args);
  void shut_down(Args args, const std::function<void()>& on_request);

  ClientState& mutable_client() { return client_; }
  const SessionEnvironment& environment() const { return environment_; }
  World& world() const { return environment_.world; }

 private:
  void on_share() override;
  void on_stalled() override { process(); }
  void on_overrun() override;
  void wait_for_client();
  void speak_http();
  // False if more bytes are needed.
  bool knows_protocol();
  void stand_in_line();
  void process();
  void execute_received();
  // The limit of commands that wait for replies: lower if this client's replies are large.
  std::size_t in_flight_max() const;
  // The limit of unread replies up to which commands are executed.
  std::size_t output_max() const;
  bool blocked() const;
  // False if the command must wait.
  bool handle(Args args);
  // The same for a request that needs more than dispatch(), or is refused.
  bool handle_with_care(Args args);
  bool needs_only_dispatch(const CommandRow& row) const;
  void begin_request();
  // Executes the command, which is in its full form, or queues it after MULTI.
  void take(const CommandRow& row, Args args);
  void wait_for_entries(const CommandRow& row, Args args);
  void call_script(const CommandRow& row, Args args);
  // `shown`: the row of the command as sent by the client.
  void dispatch(const CommandRow& row, Args args, const CommandRow& shown);
  void answer_about_connection(const CommandRow& row, Args args);
  // Whether it is a PING that gets BUSY: see awaits_script().
  bool is_busy_ping(const CommandRow& row) const;

  // --- commands that wait: resp_session_waits.cpp ---
  void begin_wait(Ticket ticket);
  void time_wait(const CommandRow& row, Args args);
  // The reply for the client.
  std::string_view end_of_wait(std::string_view reply);
  // Whether to keep reading although nothing is executed, to notice that the client closes the connection.
  bool listens() const;

  // --- messages: resp_session_messages.cpp ---
  bool must_come_last(const CommandRow& row) const;
  bool only_listens() const;
  static bool may_come_to_listener(const CommandRow& row);
  void publish(const CommandRow& row, Args args);
  void answer_about_messages(const CommandRow& row, Args args);
  void subscribe(ChannelKind kind, Args names);
  void unsubscribe(ChannelKind kind, Args given);
  // Defers the reply of the command, which goes to the returned writer, until end_subscribe().
  ReplyWriter begin_subscribe();
  void await_end(const std::vector<std::uint64_t>& ids);
  void end_subscribe();
  void end_subscriptions();
  bool is_too_slow_for(std::size_t waiting);
  void note_subscriptions();

  // --- transactions: resp_session_transactions.cpp ---
  // The row to execute at once for this command; null if it is queued or refused.
  const CommandRow* row_executed(const CommandRow& row) const;
  bool is_queued(const CommandRow& row) const;
  void queue(const CommandRow& row, Args args);
  void answer_transaction_command(const CommandRow& row);
  void end_transaction();
  void watch(const CommandRow& row, Args args);
  // Handles the shard's reply to WATCH, and returns the reply for the client.
  std::string_view take_state(std::string_view reply);
  Transaction& transaction();
  // Counts the commands of a transaction that was executed, as Redis does. `reply`: to EXEC.
  void record_executed(std::span<const CommandId> ids, std::string_view reply);

  // --- EXEC, if this session has to answer some of the commands: resp_session_exec.cpp ---
  struct Execution;
  // For a command that such a transaction consists of: it has no place in the queue of replies.
  static constexpr Ticket kPartTicket = std::numeric_limits<Ticket>::max();
  bool must_exec_wait() const;
  void begin_execution(const CommandRow& exec);
  bool take_replies_of_shard();
  void go_on_executing();
  bool execute_part(const CommandRow& row, Args args);
  void complete_part(std::string_view reply);
  void end_execution();

  void note_monitoring(const CommandRow& row);
  void sample_keys(const CommandRow& row, Args args);
  bool admit(const CommandRow& row);
  bool is_executed_as_it_is(const CommandRow& row) const;
  void refuse(const CommandRow* row, std::string_view error);
  // Where a reply goes that cannot be sent yet.
  ByteBuffer& held_reply();
  void settle_reply();
  void advance_reply_mode();
  void fail_protocol();
  void write_slow_reply();
  void close_if_done();
  void limit_end();
  void apply_limits();
  void measure_buffers();
  std::size_t held() const;
  std::int64_t usec_since(MonoTime then) const;
  std::int64_t work_usec(const ReplyQueue::Waiting& command) const;
  ReplyQueue::Waiting waiting(Ticket ticket) const;

  SessionEnvironment environment_;
  std::unique_ptr<Stream> stream_;
  HttpStream* http_ = nullptr;  // stream_, if it speaks HTTP
  ClientState client_;
  RequestParser parser_;
  ReplyQueue replies_;
  std::vector<std::string_view> rewritten_;  // the full form of a short form, or of a script's command
  // The expected size of this client's deferred replies: rises at once to the largest, and falls slowly.
  std::size_t reply_bytes_expected_ = limits::kReplyBytesExpected;
  std::size_t bulk_bytes_max_ = limits::kBulkBytesMax;
  ByteBuffer* reply_buffer_ =
      nullptr;                   // where the current command's reply goes; null: nowhere yet, or deferred
  std::size_t reply_start_ = 0;  // its offset there
  bool confirms_ = false;        // the current command says which subscriptions there are: never silent
  std::unique_ptr<ReplySource> slow_reply_;
  std::unique_ptr<Transaction> transaction_;  // null: there was none yet
  // The commands of transactions that are under way, by the ticket of EXEC.
  std::map<Ticket, std::vector<CommandId>> executing_;
  std::vector<CommandId> to_record_;      // of the EXEC that is being dispatched
  std::unique_ptr<Execution> execution_;  // nothing else is executed until it has ended
  std::vector<std::string> to_watch_;  // keys of the current WATCH; nothing else is executed until its reply
  Ticket last_ticket_{};               // of the latest deferred reply
  // A blocking command; nothing else is executed meanwhile.
  struct LongWait {
    Ticket ticket{};
    std::unique_ptr<Timer> timer;  // null: no time-out
    bool with_error = false;       // reply with an error if it gets nothing
  };
  std::unique_ptr<LongWait> long_wait_;
  std::unique_ptr<Subscriptions> subscriptions_;  // null: there were none yet
  // A SUBSCRIBE that is not confirmed yet; nothing else is executed meanwhile.
  struct Subscribing {
    Ticket ticket{};
    std::set<std::uint64_t> missing;
    std::vector<std::uint64_t> failed;
    std::string error;    // the first error
    ByteBuffer reply;     // if there is no error
    ByteBuffer messages;  // that have already arrived
  };
  std::unique_ptr<Subscribing> subscribing_;
  ByteBuffer behind_slow_reply_;        // messages that wait until a large reply is sent
  std::optional<MonoTime> slow_since_;  // since when the client has been reading messages too slowly
  CommandTimer timer_;
  std::size_t output_expected_ = 0;        // bytes of replies to what arrived at once last
  std::uint64_t consumed_ = 0;             // bytes of finished requests
  std::uint64_t answered_ = 0;             // consumed_ when all replies had last been read
  std::uint64_t last_position_ = 0;        // when finishing: requests from here on are not executed
  std::unique_ptr<ReadAhead> read_ahead_;  // null until the client has blocked it, and for HTTP
  std::unique_ptr<Timer> sleep_timer_;     // DEBUG SLEEP
  std::unique_ptr<Timer> finish_timer_;    // when finishing: the time that the client has left
  int holds_ = 0;
  bool taken_ = false;    // the current request's memory was handed on
  bool in_line_ = false;  // waiting for its share of a later turn (TurnShare)
  bool processing_ = false;
  bool waiting_ = false;    // the next command must_wait()
  bool paused_ = false;     // reading is paused, because of blocked()
  bool finishing_ = false;  // no more requests; close when all is answered
  bool closing_ = false;    // close() or abort() was called
  bool gone_ = false;
  bool protocol_known_ = false;  // RESP or HTTP
  bool may_wait_ = false;        // the command that is being executed
  bool monitors_ = false;        // the last command was a monitoring one; or HTTP, and none yet
  Guard guard_;
};

}  // namespace ringhold
