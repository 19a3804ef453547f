#include "common/http/http_stream.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/base/log.h"
#include "common/reactor/buffer_memory.h"

namespace ringhold {

HttpStream::HttpStream(World& world, std::unique_ptr<Stream> outer, const HttpOptions& options)
    : world_(world),
      outer_(std::move(outer)),
      options_(options),
      timer_(world.scheduler.make_timer([this] { on_time(); })),
      progress_at_(world.clock.turn_time()) {
  set_body_bytes_max(options.body_bytes_max);
  outer_->set_handler(this);
  // Whoever had it may have paused it, and what is paused from here on is known here.
  outer_->resume_reading();
  watch_time();
}

HttpStream::~HttpStream() = default;

void HttpStream::set_body_bytes_max(std::size_t bytes_max) {
  options_.body_bytes_max = std::min(bytes_max, world_.network.memory().message_bytes_max());
}

// --- the outer stream's callbacks ---

void HttpStream::on_input() {
  run();
}

void HttpStream::on_drained() {
  if (read_ahead_ != nullptr) read_ahead_->note_drained();
  run();
}

bool HttpStream::on_goodbye() {
  has_input_ended_ = true;
  if (state_ == State::kReplying) give_to_session();  // which drops a command that CLIENT PAUSE holds
  run();
  return true;
}

// A client that writes many requests before it reads.
void HttpStream::on_stalled() {
  if (outer_paused_) outer_->pause_reading();
}

void HttpStream::on_overrun() {
  log::warn(
      "{}: closing the connection: the client does not read its responses, and {} MiB of its requests are "
      "waiting",
      peer().address.text(), outer_->input().size() / limits::kMiB);
  outer_->abort();
}

// At once, though the session may have paused reading: whoever does not wait for the answer to a request
// cannot count on it.
void HttpStream::on_closed(const Error& why) {
  gone_ = true;
  timer_->stop();
  handler_->on_closed(why);
}

// --- the session's calls ---

// A part of what the outer stream has counts only while it is so much that the outer stream will say when it
// has drained: the session would wait for a word that nobody gives.
std::size_t HttpStream::unsent() const {
  const std::size_t outside = outer_->unsent();
  return output_.size() + (outside > limits::kOutputHighBytes ? outside : 0);
}

// The session has written replies. Within run() that is seen when the session returns.
void HttpStream::flush() {
  note_high();
  if (running_) return;
  tunnel_ == nullptr ? run() : flush_tunnel();
}

void HttpStream::pause_reading() {
  note_high();
  session_paused_ = true;
}

// The session goes by unsent(), and counts on on_drained from here on, though all of it may leave at once.
void HttpStream::note_high() {
  if (unsent() > limits::kOutputHighBytes) was_high_ = true;
}

// Later in this turn: the session may be in the middle of writing.
void HttpStream::tell_drained() {
  if (!was_high_ || closing_ || unsent() > limits::kOutputLowBytes) return;
  was_high_ = false;
  world_.scheduler.defer(guard_.wrap([this] {
    if (!gone_) handler_->on_drained();
  }));
}

void HttpStream::resume_reading() {
  if (std::exchange(session_paused_, false) && !running_) start();
}

void HttpStream::start() {
  world_.scheduler.defer(guard_.wrap([this] { run(); }));
}

void HttpStream::end_input() {
  has_input_ended_ = true;
  start();
}

void HttpStream::close() {
  if (std::exchange(closing_, true)) return;
  const bool has_reply = state_ == State::kPreparing && !output().empty();
  if (state_ != State::kReplying && state_ != State::kTunnel && !has_reply) state_ = State::kEnd;
  progress_at_ = world_.clock.turn_time();
  run();
}

// --- the life of a request ---

void HttpStream::run() {
  if (running_ || gone_ || outer_closed_) return;
  running_ = true;
  while (!gone_ && step()) {
  }
  running_ = false;
  if (gone_) return;
  end_if_written();
  update_outer();
  if (outer_closed_) return;
  watch_time();
  tell_drained();
}

bool HttpStream::step() {
  if (outer_->unsent() > limits::kOutputHighBytes) return false;
  switch (state_) {
    case State::kHead:
    case State::kBody:
    case State::kSkipping:
      return read_request();
    case State::kPreparing:
      return translate_preparation();
    case State::kReplying:
      return translate();
    case State::kTunnel:
      return write_frame() || read_frame();
    case State::kEnd:
      return false;
  }
  return false;
}

bool HttpStream::read_request() {
  // A session that is busy with something else takes no body either.
  if (state_ == State::kBody && session_paused_ && input().size() > limits::kHttpAheadBytesMax) return false;
  const std::string_view received = outer_->input().view();
  if (received.empty() && parser_.needs_input()) return wait_for_input();
  if (state_ != State::kHead || parser_.at_start()) progress_at_ = world_.clock.turn_time();
  const auto step = parser_.next(received, [this](std::string_view piece) { take_body(piece); });
  if (step.status == HttpRequestParser::Status::kError) {
    fail(parser_.error_status(), parser_.error());
    return false;
  }
  outer_->input().consume(step.consumed);
  if (step.status == HttpRequestParser::Status::kHead) take_head();
  if (step.status == HttpRequestParser::Status::kFinished) finish_request();
  return step.status != HttpRequestParser::Status::kNeedMore || wait_for_input();
}

// Returns false, as a step does that has to wait.
bool HttpStream::wait_for_input() {
  if (has_input_ended_) state_ = State::kEnd;
  return false;
}

void HttpStream::give_to_session() {
  if (!session_paused_) handler_->on_input();
}

// From the reply to the response, as far as there is reply and room.
bool HttpStream::translate() {
  if (output().empty()) return false;
  const auto progress = translator_.step(output(), outer_->output(), limits::slow_reply_piece_bytes);
  progress_at_ = world_.clock.turn_time();
  if (progress == ReplyTranslator::Progress::kNeedMore) return false;
  if (progress == ReplyTranslator::Progress::kDone) {
    output().release_if_empty();
    finish_response();
  }
  return true;
}

void HttpStream::finish_response() {
  progress_at_ = world_.clock.turn_time();
  const bool ends = wants_close() || closing_ || translator_.must_close();
  state_ = ends ? State::kEnd : State::kHead;
  // An idle connection holds nothing.
  parser_.forget();
  plan_ = {};
  asked_.clear();
}

// --- the end ---

// What cannot be understood has no end that could be found: the connection ends behind the answer.
void HttpStream::fail(int status, std::string_view what) {
  state_ = State::kEnd;
  write_answer(outer_->output(), refusal(status, what), context(true));
}

ResponseContext HttpStream::context(bool close) const {
  const HttpRequest& request = parser_.request();
  return {.minor_version = request.minor_version,
          .is_head = request.method == "HEAD",
          .close = close,
          .wall_ms = world_.clock.wall_ms()};
}

bool HttpStream::wants_close() const {
  return !parser_.request().keep_alive;
}

void HttpStream::end_if_written() {
  const bool answered = state_ == State::kEnd || (closing_ && output().empty());
  if (!answered || outer_closed_) return;
  outer_closed_ = true;
  timer_->stop();
  if (tunnel_ != nullptr)
    append_websocket_frame(outer_->output(), WebSocketOpcode::kClose, tunnel_->farewell);
  outer_->close();
}

void HttpStream::report_held() {
  outer_->set_held(held() + input().capacity() + output().capacity() + chunks_.capacity() + parser_.held());
}

void HttpStream::count_memory() {
  report_held();
  outer_->count_memory();
}

void HttpStream::update_outer() {
  if (outer_closed_) return;
  input().release_if_empty();
  report_held();
  const bool waits_for_session = state_ == State::kReplying || state_ == State::kPreparing ||
                                 (state_ == State::kBody && session_paused_);
  const bool holds_tunnel =
      state_ == State::kTunnel && (session_paused_ || closing_ || tunnel_->has_client_left);
  const bool pause = state_ == State::kEnd || holds_tunnel || outer_->unsent() > limits::kOutputHighBytes ||
                     (waits_for_session && outer_->input().size() > limits::kHttpAheadBytesMax);
  if (pause != std::exchange(outer_paused_, pause)) {
    pause ? outer_->pause_reading() : outer_->resume_reading();
  }
  outer_->flush();
  if (pause && outer_->unsent() > limits::kOutputLowBytes) wait_for_client();
}

void HttpStream::wait_for_client() {
  ReadAhead::Owner& owner = *this;
  if (read_ahead_ == nullptr)
    read_ahead_ =
        std::make_unique<ReadAhead>(world_.scheduler, *outer_, limits::kHttpInputAheadBytesMax, owner);
  read_ahead_->wait();
}

// How long the client may do nothing; none while it is waiting for us.
std::optional<std::chrono::microseconds> HttpStream::patience() const {
  if (closing_) return limits::kCloseTimeout;
  if (state_ == State::kHead && parser_.at_start()) return limits::kHttpIdleTimeout;
  if (state_ == State::kReplying || state_ == State::kPreparing || tunnel_ != nullptr || session_paused_)
    return std::nullopt;
  return limits::kHttpRequestTimeout;
}

// The timer is moved only if it would come too late; else it looks again when it fires.
void HttpStream::watch_time() {
  const auto limit = patience();
  if (!limit) return;
  const MonoTime due = progress_at_ + *limit;
  if (timer_->active() && wakes_at_ <= due) return;
  wakes_at_ = due;
  timer_->start(std::max(due - world_.clock.turn_time(), std::chrono::microseconds(0)));
}

void HttpStream::on_time() {
  const auto limit = patience();
  if (limit && world_.clock.turn_time() - progress_at_ >= *limit) {
    if (closing_) {
      outer_->abort();
      return;
    }
    if (state_ == State::kHead && parser_.at_start()) {
      state_ = State::kEnd;
    } else {
      fail(408, fmt::format("the request made no progress for {} s", limits::kHttpRequestTimeout.count()));
    }
    run();
  }
  if (!outer_closed_) watch_time();
}

}  // namespace ringhold
