#include "common/session/resp_session.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "common/base/bug.h"
#include "common/base/log.h"
#include "common/session/shutdown_arguments.h"

namespace ringhold {

namespace {

// The end of a connection arrives behind all that its client has sent, so that has to be read.
std::size_t blocked_input_max(const BufferMemory& memory, std::size_t usual) {
  return memory.is_tight() || broken("close-unseen") ? limits::kInputWhileWaitingMax : usual;
}

}  // namespace

RespSession::RespSession(std::uint64_t id, const Address& local, std::unique_ptr<Stream> stream,
                         const SessionEnvironment& environment)
    : environment_(environment),
      stream_(std::move(stream)),
      timer_(environment_.world.clock, environment_.stats, environment_.slowlog),
      replies_(*stream_, client_, environment_.world.clock, environment_.stats, environment_.slowlog, memory_,
               *this),
      runner_(environment_, client_, parser_, timer_, replies_, *this),
      gathering_(environment_.world.scheduler, [this] {
        if (!replies_.is_closed()) stream_->flush();
      }) {
  const PeerInfo& peer = stream_->peer();
  client_.id = id;
  client_.address = peer.address;
  client_.local_address = local;
  client_.certificate_role = peer.role;
  client_.certificate_name = peer.exact_name;
  client_.certificate_key = peer.key_hash;
  client_.database = client_.first_database = environment_.first_database;
  if (!environment_.pages.is_health_only) environment_.users.log_in(client_);
  runner_.update_tenant();
  client_.connected_at = client_.last_active_at = world().clock.turn_time();
  environment_.stats.record_connection();
  set_bulk_bytes_max(limits::kBulkBytesMax);
  // Only the few commands that HttpStream makes of its paths reach this session.
  if (environment_.pages.is_health_only) {
    client_.login = Login::kHealthPort;
    client_.role = Role::kClient;
  }
  if (peer.protocol == Protocol::kHttp || environment_.pages.is_health_only) {
    speak_http();
  } else {
    protocol_known_ = peer.protocol_chosen;
    stream_->set_handler(this);
  }
}

RespSession::~RespSession() {
  if (is_queued_) environment_.turns.leave(*this);
}

ClientState RespSession::snapshot() {
  runner_.measure_buffers();
  client_.is_paused = runner_.is_paused();
  ClientState state = client_;
  if (const BlockedCommand* blocked = runner_.blocked()) state.blocked_on = blocked->keys_text();
  state.names = runner_.names();
  return state;
}

void RespSession::set_bulk_bytes_max(std::size_t bytes_max) {
  if (http_ != nullptr) http_->set_body_bytes_max(bytes_max);
  runner_.set_bulk_bytes_max(bytes_max);
}

void RespSession::on_users_changed(bool are_first) {
  if (replies_.is_closed()) return;
  if (broken("deleted-user-stays") && !environment_.users.has_user(client_.user)) return;
  const Role role = client_.role;
  const TenantId tenant = client_.tenant_id;
  const acl::UserPtr rules = client_.rules;
  bool stays = environment_.users.renew(client_, are_first);
  const bool keeps_rules =
      client_.rules == nullptr || (rules != nullptr && client_.rules->allows_all_of(*rules));
  if (client_.role < role || client_.tenant_id != tenant || !keeps_rules) on_rights_lost();
  if (!runner_.on_users_changed()) {
    const bool may_be_own_change = client_.last_command != nullptr && changes_users(*client_.last_command);
    if (!may_be_own_change || client_.tenant_id != tenant) return kill();
    replies_.drop_messages();
    stays = false;
  }
  if (http_ != nullptr) http_->doubt_credentials();
  // Commands that are under way are still answered.
  if (!stays) client_.close_after_reply = true;
  if (!stays || waiting_) world().scheduler.defer(guard_.wrap([this] { resume(); }));
}

void RespSession::finish() {
  if (closing_) return start_close_timeout();
  if (!finishing_) last_position_ = received();
  finishing_ = true;
  runner_.finish();
  resume();
}

// Limits how long a finishing session waits for a client that reads slowly.
void RespSession::start_close_timeout() {
  if (finish_timer_ == nullptr) {
    finish_timer_ = world().scheduler.make_timer([this] {
      begin_closing();
      stream_->abort();
    });
  }
  finish_timer_->start(limits::kCloseTimeout);
}

void RespSession::kill() {
  if (replies_.is_closed()) return;
  begin_closing();
  stream_->abort();
}

void RespSession::begin_closing() {
  closing_ = true;
  replies_.close();
}

void RespSession::unblock(bool with_error) {
  if (BlockedCommand* blocked = runner_.blocked()) blocked->unblock(with_error);
}

bool RespSession::on_goodbye() {
  if (closing_) return false;
  has_input_ended_ = true;
  // At once, so that a push later in this turn finds nobody waiting.
  if (BlockedCommand* blocked = runner_.blocked()) blocked->leave(/*may_call_upstream=*/!processing_);
  resume();
  return true;
}

// Right after execute_received(), which leaves no complete request behind unless it must pause.
void RespSession::follow_goodbye() {
  if (BlockedCommand* blocked = runner_.blocked()) blocked->leave(/*may_call_upstream=*/false);
  if (!must_pause()) client_.close_after_reply = true;
}

void RespSession::on_closed(const Error& why) {
  log::debug("client {} id={} closed: {}", client_.address.text(), client_.id, why.message);
  gone_ = true;
  replies_.close();
  runner_.on_closed(why);
  on_gone();
  replies_.clear();
  environment_.owner.on_session_closed(*this);
}

// If a client writes its whole pipeline first, short commands are still executed. But no more replies are
// kept than the client has sent bytes, so that thousands of slow readers cost little.
std::size_t RespSession::output_max() const {
  if (read_ahead_ == nullptr || !read_ahead_->active()) return limits::kOutputHighBytes;
  return std::clamp<std::uint64_t>(received() - answered_, limits::kOutputHighBytes,
                                   limits::kOutputAheadBytesMax);
}

[[gnu::always_inline]] inline bool RespSession::must_pause() const {
  return is_queued_ || waiting_ || replies_.is_closed() || client_.close_after_reply || replies_.is_full() ||
         overloaded() || stream_->unsent() > output_max();
}

void RespSession::resume() {
  if (processing_ || gone_) return;
  processing_ = true;
  waiting_ = false;
  if (stream_->unsent() == 0) {
    answered_ = consumed_;
    runner_.on_output_sent();
  }
  if (replies_.is_writing_slowly()) write_slow_reply();
  // One allocation instead of several, each twice as large as the last.
  stream_->output().prepare(output_expected_);
  const std::size_t before = stream_->output().size();
  if (before == 0 && replies_.queue().empty()) gathering_.begin(received());
  execute_received();
  if (has_input_ended_) follow_goodbye();
  prepare({});
  timer_.settle();
  processing_ = false;
  if (replies_.is_closed()) return;
  output_expected_ =
      std::clamp(stream_->output().size(), before, before + limits::kOutputExpectedMax) - before;
  if (finishing_ && replies_.is_writing_slowly() && finish_timer_ == nullptr) start_close_timeout();
  // A connection that is ending neither waits for the end of a pause, nor executes what that holds.
  if (runner_.is_paused() &&
      (finishing_ || has_input_ended_ || (http_ != nullptr && http_->has_input_ended())))
    client_.close_after_reply = true;
  // Keep reading while a command is blocked or paused, to notice that the client closes the connection.
  constexpr std::size_t kInputWhilePausedMax = 8 * limits::kMiB;
  const std::size_t input = stream_->input().size();
  const bool listens =
      (runner_.blocked() != nullptr && input < blocked_input_max(memory_, kInputWhilePausedMax)) ||
      (runner_.is_paused() && input < kInputWhilePausedMax);
  paused_ = finishing_ || ((must_pause() || has_unsent()) && !listens);
  if (paused_) {
    stream_->pause_reading();
    wait_for_client();
    if (BlockedCommand* blocked = runner_.blocked()) blocked->watch_connection();
  } else {
    stream_->resume_reading();
  }
  stream_->set_held(held());
  flush_replies();
  // Other sessions may be resumed before the turn ends.
  if (stream_->output().size() > limits::kOutputHighBytes) stream_->count_memory();
  close_if_done();
}

// A session that must pause has a command that blocks or subscribes, is closing, or is under back-pressure.
void RespSession::flush_replies() {
  const std::size_t bytes = stream_->output().size();
  if (replies_.queue().empty() || must_pause() || finishing_ || has_input_ended_ || http_ != nullptr) {
    gathering_.end();
  } else if (gathering_.holds(received(), bytes)) {
    return;
  }
  if (bytes > 0) stream_->flush();
}

void RespSession::on_completed() {
  runner_.on_replies();
  if (processing_) return;
  const std::size_t held_before = stream_->held();
  stream_->set_held(held());
  // Also flush when a large command has ended without a reply: held memory is counted with a flush.
  if (std::max(held_before, stream_->held()) >= limits::kCountedStepBytes) stream_->flush();
  flush_replies();
  // A paused stream may have an empty input() although much data is waiting.
  if (finishing_ || has_input_ended_ || client_.close_after_reply || paused_ || !stream_->input().empty())
    resume();
}

// Writes enough for the stream to call on_drained() when it has sent most of it.
void RespSession::write_slow_reply() {
  while (replies_.is_writing_slowly() && stream_->unsent() <= limits::kOutputHighBytes && !is_queued_) {
    if (environment_.turns.over()) return wait_for_turn();
    replies_.write_slow_piece();
  }
  report_held();
}

void RespSession::report_held() {
  const std::size_t now = held();
  if (now == stream_->held() || replies_.is_closed()) return;
  stream_->set_held(now);
  stream_->flush();
}

void RespSession::on_drained() {
  if (read_ahead_ != nullptr) read_ahead_->note_drained();
  resume();
}

// The client may be busy writing, and read nothing until it has finished.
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
  if (replies_.is_in_reply()) return kill();
  stream_->input().clear();
  replies_.begin_command();
  runner_.refuse(nullptr, "ERR the pipeline is too long: read replies while sending; closing the connection");
  client_.close_after_reply = true;
  resume();
}

void RespSession::wait_for_turn() {
  if (is_queued_ || (stream_->input().empty() && !replies_.is_writing_slowly())) return;
  is_queued_ = true;
  environment_.turns.wait(*this);
}

void RespSession::on_share() {
  is_queued_ = false;
  resume();
}

void RespSession::speak_http() {
  protocol_known_ = true;
  // Browsers open connections that they never use.
  runner_.set_monitoring(true);
  const HttpOptions options{environment_.pages, runner_.bulk_bytes_max()};
  auto http = std::make_unique<HttpStream>(environment_.world, std::move(stream_), options);
  http_ = http.get();
  stream_ = std::move(http);
  replies_.set_stream(*stream_);
  stream_->set_handler(this);
  http_->start();
  if (std::exchange(has_input_ended_, false)) http_->end_input();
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
  if (memory_.is_making_room() && !finishing_) return wait_for_turn();
  timer_.begin();
  std::optional<MonoTime> checked_at;
  while (!must_pause()) {
    if (finishing_ && consumed_ >= last_position_) return;
    // The clock is read once for several commands.
    const bool is_later = std::exchange(checked_at, timer_.read_at()) != timer_.read_at();
    if (is_later && environment_.turns.over(timer_.read_at())) return wait_for_turn();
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
    if (!parser_.args().empty() && !runner_.run(parser_.args())) {
      parser_.repeat();
      waiting_ = true;
      return;
    }
    environment_.stats.record_input(consumed);
    const std::size_t capacity = stream_->input().capacity();
    stream_->input().consume(std::exchange(taken_, false) ? 0 : consumed);
    if (stream_->input().capacity() != capacity) prepare({});  // earlier requests have been freed
    consumed_ += consumed;
    if (replies_.is_writing_slowly()) write_slow_reply();
  }
}

LargeBytes RespSession::take_argument(std::string_view argument) {
  LargeBytes memory = stream_->input().take(argument, parser_.consumed());
  taken_ = taken_ || !memory.empty();
  return memory;
}

// This connection sleeps; others are served, unlike in Redis, where DEBUG SLEEP stops everybody.
void RespSession::sleep(Args args) {
  const Result<std::chrono::microseconds> duration = parse_sleep(args);
  if (!duration) return replies_.error(duration.error().message);
  const Ticket ticket = replies_.defer();
  replies_.hold();
  sleep_timer_ = world().scheduler.make_timer([this, ticket, seconds = std::string(args[2])] {
    const std::string_view slept[] = {"debug", "sleep", seconds};
    if (replies_.was_slow(ticket)) replies_.record_slow(ticket, slept);
    replies_.complete(ticket, "+OK\r\n");
    replies_.release();
  });
  sleep_timer_->start(*duration);
}

std::function<void(const std::string& reply)> RespSession::reply_later() {
  replies_.hold();
  return guard_.wrap([this, ticket = replies_.defer()](const std::string& reply) {
    replies_.complete(ticket, reply);
    replies_.release();
  });
}

// As in Redis, a process that stops sends no reply, and closes the connection.
void RespSession::shut_down(Args args, const ShutdownHandler& handler) {
  const Result<ShutdownOptions> options = parse_shutdown(args);
  if (!options) return replies_.error(options.error().message);
  replies_.hold();
  const ShutdownDone done =
      guard_.wrap([this, ticket = replies_.defer(), aborts = options->abort](const Result<void>& outcome) {
        if (outcome && !aborts) client_.close_after_reply = true;
        replies_.complete_with(ticket, [&](ReplyWriter& writer) {
          if (!outcome) writer.error(outcome.error().message);
          if (outcome && aborts) writer.ok();
        });
        replies_.release();
      });
  world().scheduler.defer([handler, asked = *options, done] { handler(asked, done); });
}

void RespSession::fail_protocol() {
  log::info("client {} id={}: {}; closing", client_.address.text(), client_.id, parser_.error());
  environment_.stats.record_error(parser_.error());
  replies_.write_fatal(parser_.error());
  client_.close_after_reply = true;
}

void RespSession::close_if_done() {
  if (!finishing_ && !client_.close_after_reply) return;
  if (!replies_.queue().empty() || replies_.is_writing_slowly() || closing_) return;
  // A finishing session answers what it has received in full, unless its client does not take the replies;
  // the rest of a request will not come any more.
  const bool client_is_slow = stream_->unsent() > limits::kOutputHighBytes;
  if (!client_.close_after_reply && must_pause() && !client_is_slow) return;
  begin_closing();
  stream_->close();
  if (finishing_) start_close_timeout();
}

}  // namespace ringhold
