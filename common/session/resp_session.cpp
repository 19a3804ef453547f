#include "common/session/resp_session.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "common/base/check.h"
#include "common/base/log.h"
#include "common/base/slot.h"
#include "common/command/command_traits.h"
#include "common/command/lookup_error.h"
#include "common/command/wait_time.h"
#include "common/session/resp_session_exec.h"
#include "common/session/shutdown_arguments.h"

namespace ringhold {

RespSession::RespSession(std::uint64_t id, const Address& local, std::unique_ptr<Stream> stream,
                         const SessionEnvironment& environment)
    : environment_(environment),
      stream_(std::move(stream)),
      timer_(environment_.world.clock, environment_.stats, environment_.slowlog) {
  const PeerInfo& peer = stream_->peer();
  client_.id = id;
  client_.address = peer.address;
  client_.local_address = local;
  client_.certificate_role = peer.role;
  client_.role = peer.role;
  client_.database = client_.first_database = environment_.first_database;
  client_.connected_at = client_.last_active_at = world().clock.turn_time();
  environment_.stats.record_connection();
  apply_limits();
  if (peer.protocol == Protocol::kHttp) {
    speak_http();
  } else {
    protocol_known_ = peer.protocol_chosen;
    stream_->set_handler(this);
  }
}

RespSession::~RespSession() {
  if (in_line_) environment_.turns.leave(*this);
  if (monitors_) environment_.stats.record_monitoring_client(false);
}

ClientState RespSession::snapshot() {
  measure_buffers();
  return client_;
}

void RespSession::measure_buffers() {
  client_.input_bytes = stream_->input().size();
  client_.output_bytes = stream_->unsent() + replies_.bytes();
}

void RespSession::set_bulk_bytes_max(std::size_t bytes_max) {
  bulk_bytes_max_ = bytes_max;
  if (http_ != nullptr) http_->set_body_bytes_max(bytes_max);
  apply_limits();
}

// Before it has authenticated, a client may send just enough for AUTH and HELLO.
void RespSession::apply_limits() {
  if (client_.role == Role::kNone) {
    parser_.set_limits(RequestLimits::before_auth());
  } else {
    parser_.set_limits({.bulk_bytes_max = bulk_bytes_max_});
  }
}

void RespSession::finish() {
  if (closing_) return limit_end();
  if (!finishing_) last_position_ = received();
  finishing_ = true;
  if (long_wait_ != nullptr) end_wait(long_wait_->ticket);
  process();
}

// Limits how long a finishing session waits for a client that reads slowly.
void RespSession::limit_end() {
  if (finish_timer_ == nullptr) {
    finish_timer_ = world().scheduler.make_timer([this] {
      closing_ = true;
      stream_->abort();
    });
  }
  finish_timer_->start(limits::kCloseTimeout);
}

void RespSession::kill() {
  if (gone_ || closing_) return;
  closing_ = true;
  stream_->abort();
}

void RespSession::on_closed(const Error& why) {
  log::debug("client {} id={} closed: {}", client_.address.text(), client_.id, why.message);
  gone_ = true;
  on_gone();
  replies_.clear();
  slow_reply_.reset();
  environment_.owner.on_session_closed(*this);
}

// If a client writes its whole pipeline first, short commands are still executed. But no more replies are
// kept than the client has sent bytes, so that thousands of slow readers cost little.
std::size_t RespSession::output_max() const {
  if (read_ahead_ == nullptr || !read_ahead_->active()) return limits::kOutputHighBytes;
  return std::clamp<std::uint64_t>(received() - answered_, limits::kOutputHighBytes,
                                   limits::kOutputAheadBytesMax);
}

bool RespSession::blocked() const {
  return in_line_ || waiting_ || gone_ || closing_ || client_.close_after_reply || holds_ > 0 ||
         overloaded() || slow_reply_ != nullptr ||
         (!replies_.empty() &&
          (replies_.size() >= in_flight_max() || replies_.bytes() > limits::kOutputHighBytes)) ||
         stream_->unsent() > output_max();
}

std::size_t RespSession::in_flight_max() const {
  const std::size_t fitting = limits::kInFlightBytesMax / std::max<std::size_t>(reply_bytes_expected_, 1);
  return std::clamp<std::size_t>(fitting, 1, limits::kInFlightCommandsMax);
}

void RespSession::process() {
  if (processing_ || gone_) return;
  processing_ = true;
  waiting_ = false;
  if (stream_->unsent() == 0) answered_ = consumed_;
  write_slow_reply();
  // One allocation instead of several, each twice as large as the last.
  stream_->output().prepare(output_expected_);
  const std::size_t before = stream_->output().size();
  execute_received();
  prepare({});
  timer_.settle();
  processing_ = false;
  if (gone_ || closing_) return;
  output_expected_ =
      std::clamp(stream_->output().size(), before, before + limits::kOutputExpectedMax) - before;
  if (finishing_ && slow_reply_ != nullptr && finish_timer_ == nullptr) limit_end();
  paused_ = (finishing_ || blocked()) && !listens();
  if (paused_) {
    stream_->pause_reading();
    wait_for_client();
  } else {
    stream_->resume_reading();
  }
  stream_->set_held(held());
  if (!stream_->output().empty()) stream_->flush();
  close_if_done();
}

void RespSession::on_drained() {
  if (read_ahead_ != nullptr) read_ahead_->note_drained();
  process();
}

// It may be busy writing, and read nothing before it is done.
void RespSession::wait_for_client() {
  if (finishing_ || http_ != nullptr || stream_->unsent() <= limits::kOutputLowBytes) return;
  ReadAhead::Owner& owner = *this;
  if (read_ahead_ == nullptr)
    read_ahead_ =
        std::make_unique<ReadAhead>(world().scheduler, *stream_, limits::kInputAheadBytesMax, owner);
  read_ahead_->wait();
}

void RespSession::on_overrun() {
  log::warn(
      "client {} id={}: closing the connection: it does not read its replies, and {} MiB of its commands are "
      "waiting",
      client_.address.text(), client_.id, stream_->input().size() / limits::kMiB);
  // An error cannot be sent in the middle of a reply.
  if (slow_reply_ != nullptr || execution_ != nullptr) return kill();
  stream_->input().clear();
  reply_buffer_ = nullptr;
  refuse(nullptr, "ERR the pipeline is too long: read replies while sending; closing the connection");
  client_.close_after_reply = true;
  process();
}

void RespSession::stand_in_line() {
  if (in_line_ || (stream_->input().empty() && slow_reply_ == nullptr)) return;
  in_line_ = true;
  environment_.turns.wait(*this);
}

void RespSession::on_share() {
  in_line_ = false;
  process();
}

void RespSession::speak_http() {
  protocol_known_ = true;
  // Browsers open connections that they never use.
  if (!std::exchange(monitors_, true)) environment_.stats.record_monitoring_client(true);
  const HttpOptions options{environment_.pages, bulk_bytes_max_};
  auto http = std::make_unique<HttpStream>(environment_.world, std::move(stream_), options);
  http_ = http.get();
  stream_ = std::move(http);
  stream_->set_handler(this);
  http_->start();
}

// A client that has not said by ALPN what it speaks shows it by its first line.
bool RespSession::knows_protocol() {
  if (protocol_known_) return true;
  const std::optional<bool> http = looks_like_http(stream_->input().view());
  if (!http) return false;
  protocol_known_ = true;
  if (*http) speak_http();
  return !*http;
}

void RespSession::execute_received() {
  timer_.begin();
  std::optional<MonoTime> checked_at;
  while (!blocked()) {
    if (finishing_ && consumed_ >= last_position_) return;
    // The clock is read once for several commands.
    const bool is_later = std::exchange(checked_at, timer_.read_at()) != timer_.read_at();
    if (is_later && environment_.turns.over(timer_.read_at())) return stand_in_line();
    const std::string_view input = stream_->input().view();
    if (input.empty()) {
      parser_.release_memory();
      return;
    }
    if (!knows_protocol()) return;
    switch (parser_.next(input)) {
      case RequestParser::Status::kNeedMore:
        return;
      case RequestParser::Status::kError:
        fail_protocol();
        return;
      case RequestParser::Status::kRequest:
        break;
    }
    if (!parser_.continues_batch()) prepare(parser_.batch());
    const std::size_t consumed = parser_.consumed();
    if (!parser_.args().empty() && !handle(parser_.args())) {
      parser_.repeat();
      waiting_ = true;
      return;
    }
    environment_.stats.record_input(consumed);
    const std::size_t capacity = stream_->input().capacity();
    stream_->input().consume(std::exchange(taken_, false) ? 0 : consumed);
    if (stream_->input().capacity() != capacity) prepare({});  // earlier requests have been freed
    consumed_ += consumed;
    if (slow_reply_ != nullptr) write_slow_reply();
  }
}

bool RespSession::handle(Args args) {
  const CommandRow* row = find_command_row(args);
  if (row == nullptr || !needs_only_dispatch(*row)) return handle_with_care(args);
  if (must_wait(*row)) return false;
  begin_request();
  dispatch(*row, args, *row);
  advance_reply_mode();
  return true;
}

// Nearly all requests: an authorised client without subscriptions sends a command on keys in its full form.
bool RespSession::needs_only_dispatch(const CommandRow& row) const {
  return is_executed_as_it_is(row) && (row.routing == Routing::kKeys || row.routing == Routing::kSplit) &&
         !row.has(kInternal) && !row.is_short_form() && !row.is_audited() && client_.role != Role::kNone &&
         client_.role >= row.role && (subscriptions_ == nullptr || !only_listens());
}

void RespSession::begin_request() {
  client_.last_active_at = world().clock.turn_time();
  ++client_.commands;
  reply_buffer_ = nullptr;
  confirms_ = false;
}

bool RespSession::handle_with_care(Args args) {
  CommandLookup found = find_command(args);
  if (found.row != nullptr && found.row->has(kInternal)) found = {nullptr, unknown_command_error(args)};
  const bool is_plain = found.row != nullptr && is_executed_as_it_is(*found.row);
  const CommandRow* executed = is_plain || found.row == nullptr ? found.row : row_executed(*found.row);
  if (executed != nullptr && (must_wait(*executed) || must_come_last(*executed))) return false;
  if (!is_plain && executed != nullptr && is_transaction(*executed) && must_exec_wait()) return false;
  begin_request();
  if (found.row == nullptr) {
    refuse(found.rejected, found.error);
  } else if (only_listens() && !may_come_to_listener(*found.row)) {
    refuse(found.row, fmt::format("ERR Can't execute '{}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / "
                                  "QUIT / RESET are allowed in this context",
                                  found.row->name));
  } else if (admit(*found.row)) {
    if (!found.row->rewrite.empty()) {
      rewrite_short_form(*found.row, args, rewritten_);
      const CommandLookup full = find_command(rewritten_);
      INVARIANT(full.row != nullptr);
      take(*full.row, rewritten_);
    } else {
      take(*found.row, args);
    }
  }
  advance_reply_mode();
  return true;
}

// Nearly all commands: no transaction is open, and a script could call it, too.
bool RespSession::is_executed_as_it_is(const CommandRow& row) const {
  return (transaction_ == nullptr || !transaction_->is_open()) &&
         (row.flags & (kNoScript | kPubSub | kBlocking | kMayBlock)) == 0;
}

void RespSession::take(const CommandRow& row, Args args) {
  if (row.is_audited()) [[unlikely]]
    environment_.audit.record(row, args, client_, stream_->peer(), is_queued(row));
  if (is_executed_as_it_is(row)) return dispatch(row, args, row);
  if (is_queued(row)) return queue(row, args);
  const bool waits_for_entries = row.has(kMayBlock) && asks_to_wait(args);
  if ((row.has(kBlocking) || waits_for_entries) && client_.stamp.session != 0)
    return refuse(&row, "ERR a blocking command cannot be used after CLIENT STAMP");
  if (waits_for_entries) return wait_for_entries(row, args);
  if (is_script(row)) return call_script(row, args);
  if (is_message(row)) return publish(row, args);
  const CommandRow& executed = *row_executed(row);
  const bool is_transaction = &executed != &row && (transaction_->commands() > 0 || transaction_->watches());
  if (!is_transaction) return dispatch(row, args, row);
  if (transaction_->needs_session(client_.database)) return begin_execution(row);
  to_record_ = transaction_->ids_for_shard();  // defer() takes them
  dispatch(executed, transaction_->arguments(client_.database), row);
  if (reply_buffer_ != nullptr) record_executed(to_record_, reply_buffer_->view().substr(reply_start_));
  to_record_.clear();
  end_transaction();
}

// XREAD or XREADGROUP with BLOCK.
void RespSession::wait_for_entries(const CommandRow& row, Args args) {
  const CommandRow& executed =
      command_row(row.id == CommandId::kXread ? CommandId::kXreadWait : CommandId::kXreadgroupWait);
  rewritten_.assign(args.begin(), args.end());
  rewritten_.front() = executed.name;
  dispatch(executed, rewritten_, row);
}

// It is routed by one of its keys.
void RespSession::call_script(const CommandRow& row, Args args) {
  if (names_no_script(row, args)) return refuse(&row, kUnknownScript);
  std::vector<std::uint32_t> positions;
  if (const Result<void> found = key_positions(row, args, positions); !found)
    return refuse(&row, found.error().message);
  const std::string_view key = positions.empty() ? std::string_view() : args[positions.front()];
  const bool is_together = std::all_of(positions.begin(), positions.end(),
                                       [&](std::uint32_t at) { return slot_of(args[at]) == slot_of(key); });
  if (!is_together && is_spread(client_.database)) return refuse(&row, kCrossSlot);
  const CommandRow& executed = *row_executed(row);
  rewritten_.assign({executed.name, key});
  rewritten_.insert(rewritten_.end(), args.begin(), args.end());
  // With its key twice, it must still fit into a frame.
  if (key.size() + parser_.consumed() > limits::kRequestBytesMax)
    return refuse(&row, "ERR the script's arguments are too large");
  dispatch(executed, rewritten_, row);
}

// Whether this client may use the command at all.
bool RespSession::admit(const CommandRow& row) {
  if (client_.role == Role::kNone && !row.has(kNoAuth)) {
    refuse(&row, "NOAUTH Authentication required.");
    return false;
  }
  if (client_.role < row.role && !row.has(kNoAuth)) {
    environment_.audit.record_refusal(row, client_, stream_->peer());
    refuse(&row, fmt::format("NOPERM '{}' needs the role {}; this connection has the role {}", row.name,
                             role_name(row.role), role_name(client_.role)));
    return false;
  }
  return true;
}

void RespSession::note_monitoring(const CommandRow& row) {
  const bool monitors = is_monitoring(row.id);
  if (monitors) environment_.stats.record_monitoring_request(parser_.consumed());
  if (monitors != std::exchange(monitors_, monitors)) environment_.stats.record_monitoring_client(monitors);
}

void RespSession::sample_keys(const CommandRow& row, Args args) {
  std::vector<std::uint32_t> positions;
  if (!key_positions(row, args, positions) || positions.empty()) return environment_.keys.pass();
  environment_.keys.record(args, positions, client_.database, client_.last_active_at);
}

void RespSession::dispatch(const CommandRow& row, Args args, const CommandRow& shown) {
  client_.last_command = &shown;
  if (monitors_ || is_monitoring(row.id)) note_monitoring(row);
  if (row.is_for_process()) timer_.settle();  // it may tell about the others
  if (row.routing == Routing::kConnection && !is_busy_ping(row)) {
    answer_about_connection(row, args);
  } else if (row.id == CommandId::kWatch) {
    watch(row, args);
  } else {
    if (environment_.keys.is_due()) [[unlikely]]
      sample_keys(row, args);
    may_wait_ = row.has(kBlocking);
    execute(row, args);
    may_wait_ = false;
    client_.stamp = {};
    if (long_wait_ != nullptr) time_wait(row, args);
  }
  const bool is_deferred = reply_buffer_ == nullptr;
  const std::int64_t usec = timer_.end(is_deferred ? CommandId::kCount : shown.id);
  if (is_deferred) return;
  const std::string_view written = reply_buffer_->view().substr(reply_start_);
  environment_.stats.record_reply(shown.id, written);
  if (monitors_) environment_.stats.record_monitoring_reply(written.size());
  if (environment_.slowlog.is_slow(usec)) {
    const Args shown_args = &row == &shown ? args : is_script(shown) ? args.subspan(2) : Args(&shown.name, 1);
    environment_.slowlog.record(shown, shown_args, usec, world().clock.wall_ms(), client_);
  }
  settle_reply();
}

bool RespSession::is_busy_ping(const CommandRow& row) const {
  return row.id == CommandId::kPing && !only_listens() && replies_.empty() && awaits_script();
}

void RespSession::answer_about_connection(const CommandRow& row, Args args) {
  if (row.group == CommandGroup::kTransactions) return answer_transaction_command(row);
  if (row.group == CommandGroup::kPubsub && !row.is_subcommand()) return answer_about_messages(row, args);
  if (row.id == CommandId::kClientInfo) measure_buffers();
  ReplyWriter writer = reply();
  if (row.id == CommandId::kPing && only_listens()) {
    if (args.size() > 2) return writer.error(arity_error(row));
    writer.array(2);
    writer.bulk("pong");
    return writer.bulk(args.size() > 1 ? args[1] : std::string_view());
  }
  const Role role_before = client_.role;
  ConnectionContext context{row,
                            args,
                            writer,
                            client_,
                            environment_.authenticator,
                            environment_.identity,
                            client_.last_active_at,
                            key_time()};
  execute_connection_command(context);
  if (client_.role != role_before) apply_limits();
  if (row.id == CommandId::kReset) {
    end_transaction();
    if (subscriptions_ == nullptr || subscriptions_->empty()) return;
    // The reply waits for the shards, like that of UNSUBSCRIBE.
    std::exchange(reply_buffer_, nullptr)->truncate(reply_start_);
    end_subscriptions();
  }
}

// The current reply is complete: drop it if the client did not want it.
void RespSession::settle_reply() {
  if (execution_ != nullptr) return;  // it is a part of a reply
  if (client_.reply_mode != ReplyMode::kOn && !confirms_) reply_buffer_->truncate(reply_start_);
  environment_.stats.record_output(reply_buffer_->size() - reply_start_);
  if (reply_buffer_ != &stream_->output()) replies_.settle();
}

// CLIENT REPLY SKIP silences itself and the one command after it.
void RespSession::advance_reply_mode() {
  if (client_.reply_mode == ReplyMode::kSkipNext) {
    client_.reply_mode = ReplyMode::kSkipThis;
  } else if (client_.reply_mode == ReplyMode::kSkipThis) {
    client_.reply_mode = ReplyMode::kOn;
  }
}

void RespSession::refuse(const CommandRow* row, std::string_view error) {
  timer_.settle();
  // The stamp was meant for this command. On the next one it could pass for a repetition.
  client_.stamp = {};
  std::string aborted;
  if (constexpr std::string_view kCode = "ERR ";
      row != nullptr && row->id == CommandId::kExec && error.starts_with(kCode)) {
    end_transaction();
    aborted = fmt::format("EXECABORT Transaction discarded because of: {}", error.substr(kCode.size()));
    error = aborted;
  } else if (transaction_ != nullptr && transaction_->is_open()) {
    transaction_->spoil();
  }
  environment_.stats.record_rejected(row, error);
  reply().error(error);
  settle_reply();
}

LargeBytes RespSession::take_argument(std::string_view argument) {
  LargeBytes memory = stream_->input().take(argument, parser_.consumed());
  taken_ = taken_ || !memory.empty();
  return memory;
}

void RespSession::release() {
  INVARIANT(holds_ > 0);
  --holds_;
  process();
}

// This connection sleeps; others are served, unlike in Redis, where DEBUG SLEEP stops everybody.
void RespSession::sleep(Args args) {
  const Result<std::chrono::microseconds> duration = parse_sleep(args);
  if (!duration) {
    reply().error(duration.error().message);
    return;
  }
  const Ticket ticket = defer();
  hold();
  sleep_timer_ = world().scheduler.make_timer([this, ticket, seconds = std::string(args[2])] {
    const std::string_view slept[] = {"debug", "sleep", seconds};
    if (was_slow(ticket)) record_slow(ticket, slept);
    complete(ticket, "+OK\r\n");
    release();
  });
  sleep_timer_->start(*duration);
}

// As in Redis there is no reply: the connection closes when the process has stopped.
void RespSession::shut_down(Args args, const std::function<void()>& on_request) {
  if (const Result<void> understood = check_shutdown_arguments(args); !understood) {
    reply().error(understood.error().message);
    return;
  }
  reply();
  client_.close_after_reply = true;
  if (on_request) world().scheduler.defer(on_request);
}

void RespSession::fail_protocol() {
  log::info("client {} id={}: {}; closing", client_.address.text(), client_.id, parser_.error());
  reply_buffer_ = nullptr;
  environment_.stats.record_error(parser_.error());
  reply().error(parser_.error());
  if (reply_buffer_ != &stream_->output()) replies_.settle();
  client_.close_after_reply = true;
}

void RespSession::close_if_done() {
  if (!finishing_ && !client_.close_after_reply) return;
  if (!replies_.empty() || slow_reply_ != nullptr || closing_) return;
  // A finishing session answers what it has received in full, unless its client does not take the replies;
  // the rest of a request will not come any more.
  const bool client_is_slow = stream_->unsent() > limits::kOutputHighBytes;
  if (!client_.close_after_reply && blocked() && !client_is_slow) return;
  closing_ = true;
  stream_->close();
  if (finishing_) limit_end();
}

}  // namespace ringhold
