// Bytes between the kernel, the TLS session and the two buffers of the user.
#include <fmt/format.h>
#include <poll.h>

#include <algorithm>
#include <utility>

#include "common/base/check.h"
#include "common/net/plaintext_hint.h"
#include "common/net/stream_core.h"
#include "common/net/uv_stream.h"
#include "common/net/write_request.h"

namespace ringhold {

namespace {

// After a failed write: how long the read side has to tell why (an alert that is still in the socket).
constexpr auto kLastWordsTimeout = std::chrono::milliseconds(200);
// Where libuv has codes, which are negative: a TLS goodbye.
constexpr int kGoodbye = 0;

}  // namespace

// --- the busy signal ---

// Keeps the thread of BusySignals away from the session and the socket. Its scope must not call the stream's
// user, and ends with send_scratch().
class StreamCore::SessionUse {
 public:
  explicit SessionUse(StreamCore& core) : core_(core), line_(core.line_.get()) {
    if (line_ == nullptr) return;
    core_.hub_.busy_signals().mutex().lock();
    if (line_->rest.empty()) return;
    core_.hub_.scratch().append(line_->rest.view());
    line_->rest.clear();
  }
  ~SessionUse() {
    if (line_ == nullptr) return;
    line_->is_clear = core_.intact_ && core_.is_between_flushes_ && core_.write_ == nullptr &&
                      core_.queued_.empty() && !core_.write_broken_;
    core_.hub_.busy_signals().mutex().unlock();
  }
  SessionUse(const SessionUse&) = delete;
  SessionUse& operator=(const SessionUse&) = delete;

 private:
  StreamCore& core_;
  BusySignals::Line* line_;
};

void StreamCore::set_busy_signal(std::string_view message) {
  if (state_ != State::kOpen || (line_ == nullptr && message.empty())) return;
  if (line_ == nullptr) {
    line_ = std::make_unique<BusySignals::Line>();
    line_->session = session_.get();
    uv_fileno(reinterpret_cast<uv_handle_t*>(socket_), &line_->socket);
    is_between_flushes_ = is_between_flushes_ && stream_->output().empty();
    hub_.busy_signals().add(*line_);
  }
  const SessionUse use(*this);
  line_->message = message;
  send_scratch();
}

void StreamCore::end_busy_signal() {
  if (line_ == nullptr) return;
  hub_.busy_signals().remove(*line_);
  const auto line = std::move(line_);
  if (state_ == State::kClosed) return;
  hub_.scratch().append(line->rest.view());
  send_scratch();
}

// --- reading ---

void StreamCore::pause_reading() {
  paused_ = true;
  note_if_high();
  update_reading();
}

void StreamCore::resume_reading() {
  if (!std::exchange(paused_, false)) return;
  update_reading();
  if (!end_pending_) return;
  hub_.loop().defer([weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self && self->state_ == State::kOpen && !self->paused_) self->peer_left(*self->end_pending_);
  });
}

// The peer has ended an open connection: with a goodbye, or without one and with libuv's `code`. A user who
// has paused reading has not seen all yet that came before, and has a while left for it.
void StreamCore::peer_left(int code) {
  const bool can_wait = paused_ && !write_broken_;
  const bool may_read = !write_broken_ && (code == kGoodbye || code == UV_EOF);
  if ((can_wait && end_pending_) || (may_read && is_half_closed_)) return;
  if (code == kGoodbye) {
    why_ = Error{"the peer closed the connection"};
  } else if (code == UV_EOF) {
    why_ = Error{"the peer closed the connection without a TLS close notification"};
  } else {
    why_ = Error{fmt::format("the connection broke: {}", uv_strerror(code))};
  }
  if (may_read && handler_ != nullptr && handler_->on_goodbye()) {
    is_half_closed_ = true;
    end_pending_.reset();
    if (state_ == State::kOpen && !write_broken_) start_timer(hub_.timeouts().half_closed);
    return;
  }
  if (can_wait) {
    end_pending_ = code;
    return start_timer(hub_.timeouts().close);
  }
  may_read ? end(why_) : finish(why_);
}

bool StreamCore::has_peer_left() const {
  if (state_ != State::kOpen || peer_ended_ || is_half_closed_ || end_pending_ || write_broken_) return true;
  pollfd watched{.fd = -1, .events = POLLRDHUP, .revents = 0};
  uv_fileno(reinterpret_cast<const uv_handle_t*>(socket_), &watched.fd);
  return ::poll(&watched, 1, 0) > 0;
}

void StreamCore::resume_turn() {
  resting_ = false;
  update_reading();
}

// To stop reading and to start again costs more than to go on for a while.
bool StreamCore::has_room() const {
  return stream_ != nullptr && stream_->input().size() < stream_->input_room();
}

void StreamCore::update_reading() {
  if (socket_ == nullptr) return;
  const bool wanted = !peer_ended_ && !resting_ && (state_ != State::kOpen || !paused_ || has_room());
  if (wanted == reading_) return;
  reading_ = wanted;
  auto* socket = reinterpret_cast<uv_stream_t*>(socket_);
  if (!wanted) {
    uv_read_stop(socket);
    return;
  }
  uv_read_start(socket, &StreamCore::lend_buffer, &StreamCore::on_read);
}

// With an empty buffer, libuv reads nothing and reports UV_ENOBUFS.
void StreamCore::lend_buffer(uv_handle_t* socket, std::size_t /*hint*/, uv_buf_t* buffer) {
  auto* self = static_cast<StreamCore*>(socket->data);
  const bool waits = self != nullptr && (self->waits_for_memory() || self->waits_for_handshake_step());
  *buffer = waits ? uv_buf_t{} : Loop::of(socket->loop).read_buffer();
}

void StreamCore::on_read(uv_stream_t* socket, ssize_t got, const uv_buf_t* buffer) {
  auto* self = static_cast<StreamCore*>(socket->data);
  if (self == nullptr || got == 0) return;
  if (got == UV_ENOBUFS && self->resting_) return self->update_reading();
  const CallbackScope scope(self->hub_.loop());
  if (got < 0) return self->end_of_input(static_cast<int>(got));
  self->note_read(static_cast<std::size_t>(got));
  self->receive({buffer->base, static_cast<std::size_t>(got)});
}

// A stream that has had its share of the turn rests until its end.
void StreamCore::note_read(std::size_t bytes) {
  hub_.record_read(is_link());
  if (turn_ != hub_.turn()) {
    turn_ = hub_.turn();
    turn_bytes_ = 0;
  }
  turn_bytes_ += bytes;
  if (turn_bytes_ < limits::kTurnBytesMax || resting_) return;
  resting_ = true;
  hub_.schedule_resume(*this);
  update_reading();
}

void StreamCore::receive(std::string_view ciphertext) {
  if (state_ != State::kHandshaking && state_ != State::kOpen) return;  // closing: nobody listens
  if (session_ == nullptr) {
    session_ = asks_for_certificate_ ? TlsSession::accept(*context_) : TlsSession::accept_anybody(*context_);
    context_.reset();
    hub_.scratch().append(plaintext_hint(ciphertext));  // if there is one, the handshake fails below
  }
  {
    const SessionUse use(*this);
    session_->feed(ciphertext);
    send_scratch();
  }
  if (state_ == State::kHandshaking) advance_handshake(ciphertext);
  if (state_ == State::kOpen) read_plaintext();
}

TlsSession::Status StreamCore::decrypt(ByteBuffer& input) {
  const SessionUse use(*this);
  const TlsSession::Status status = session_->read(input, hub_.scratch());
  if (status == TlsSession::Status::kFailed) intact_ = false;
  send_scratch();
  keep_ticket();
  return status;
}

void StreamCore::read_plaintext() {
  ByteBuffer& input = stream_->input();
  const std::size_t before = input.size();
  const TlsSession::Status status = decrypt(input);
  if (paused_) {
    update_reading();
  } else if (input.size() > before && handler_ != nullptr) {
    handler_->on_input();
  }
  // The user may have closed, or destroyed, the stream.
  if (state_ != State::kOpen) return;
  input.release_if_empty();
  count_memory();
  if (status == TlsSession::Status::kFailed) {
    give_up_session(session_->failure());
  } else if (status == TlsSession::Status::kGoodbye) {
    peer_left(kGoodbye);
  }
}

void StreamCore::keep_ticket() {
  if (!tickets_) return;
  if (TlsTicket ticket = session_->take_ticket())
    tickets_->keep(peer_.address, peer_.protocol, std::move(ticket));
}

void StreamCore::end_of_input(int code) {
  peer_ended_ = true;
  update_reading();
  switch (state_) {
    case State::kHandshaking: {
      const Error why{fmt::format("the connection broke during the TLS handshake: {}", uv_strerror(code))};
      // A connection on which nothing was sent (a port scan, a health check) is not worth a message.
      if (observer_ != nullptr && session_ != nullptr) observer_->on_left(*this, why);
      return finish(why);
    }
    case State::kOpen:
      return peer_left(code);
    case State::kClosing:
      if (code == UV_EOF) return;  // it may still read what we send
      return finish(why_);
    default:
      return finish(why_);
  }
}

// --- writing ---

// A user that pauses reading or writing because unsent() is high expects on_drained, even if the kernel
// accepts much of it before the end of this turn.
void StreamCore::note_if_high() {
  if (unsent() > limits::kOutputHighBytes) was_high_ = true;
}

void StreamCore::schedule_flush() {
  note_if_high();
  if (dirty_ || state_ == State::kClosed) return;
  dirty_ = true;
  hub_.schedule_flush(*this, peer_.protocol == Protocol::kPeer);
}

void StreamCore::send(std::string_view bytes) {
  ByteBuffer& output = stream_->output();
  const bool was_clear = is_clear();
  if (!was_clear || bytes.size() < limits::kSendAtOnceBytesMin ||
      output.size() + bytes.size() > limits::kWriteSliceBytes) {
    output.append(bytes);
  } else if (!send_slice(output.size(), bytes)) {
    return finish(session_->failure());
  }
  if (was_clear && is_link() && !std::exchange(dirty_, true)) hub_.schedule_gathered_flush(*this);
  schedule_flush();
}

std::size_t StreamCore::unsent() const {
  std::size_t bytes = queued_.size() + chain_.size();
  if (stream_ != nullptr) bytes += stream_->output().size();
  if (write_ != nullptr)
    bytes += uv_stream_get_write_queue_size(reinterpret_cast<const uv_stream_t*>(socket_));
  return bytes;
}

void StreamCore::flush_now() {
  dirty_ = false;
  if (state_ == State::kOpen || state_ == State::kClosing) pump();
  if (state_ == State::kClosing) closing_step();
  if (state_ == State::kClosed) return;
  if (stream_ != nullptr) stream_->input().release_if_empty();
  count_memory();
}

// Encrypts and sends as much of the output as the kernel takes, within this stream's share of the turn.
void StreamCore::pump() {
  if (!intact_ || stream_ == nullptr) return;
  ByteBuffer& output = stream_->output();
  note_if_high();
  // A busy link keeps its buffer, which would else grow and be copied in each turn. A ping frees it.
  const bool keeps_buffer =
      is_link() && output.capacity() <= std::min(16 * output.size(), limits::kTurnBytesMax);
  for (std::size_t share = limits::kTurnBytesMax;
       output.size() + chain_.size() > 0 && write_ == nullptr && !write_broken_;) {
    if (share == 0) return schedule_flush();
    std::size_t slice = std::min({output.size() + chain_.size(), limits::kWriteSliceBytes, share});
    if (slice > limits::kTightWriteSliceBytes && !is_link() && hub_.memory().is_tight())
      slice = limits::kTightWriteSliceBytes;
    if (!send_slice(slice)) return finish(session_->failure());
    share -= slice;
  }
  if (state_ != State::kOpen) return;
  if (!keeps_buffer) output.release_if_empty();
  if (was_high_ && unsent() <= limits::kOutputLowBytes) {
    was_high_ = false;
    if (handler_ != nullptr) handler_->on_drained();
  }
}

// Sends the first `bytes` of the chain and the output, and then `behind`. False if the session has failed.
bool StreamCore::send_slice(std::size_t bytes, std::string_view behind) {
  const SessionUse use(*this);
  ByteBuffer& output = stream_->output();
  const auto fails = [this](std::string_view plain) {
    return !plain.empty() && session_->write(plain, hub_.scratch()) == TlsSession::Status::kFailed;
  };
  bool has_failed = false;
  while (!chain_.empty() && bytes > 0 && !has_failed) {
    const std::string_view piece = chain_.front().substr(0, bytes);
    has_failed = fails(piece);
    bytes -= piece.size();
    chain_.consume(piece.size());
  }
  if (has_failed || fails(output.view().substr(0, bytes)) || fails(behind)) {
    hub_.scratch().clear();
    intact_ = false;
    return false;
  }
  output.consume(bytes);
  is_between_flushes_ = output.empty() && chain_.empty();
  // One side has finished sending, but the peer is still reading. (Not for links: lost requests are repeated,
  // and a stopping server does not wait for them.)
  if (end_pending_ || (state_ == State::kClosing && !is_link() && !is_half_closed_)) {
    start_timer(hub_.timeouts().close);
  } else if (is_half_closed_) {
    start_timer(hub_.timeouts().half_closed);
  }
  send_scratch();
  return true;
}

// Sends what the hub's scratch buffer holds, and leaves it empty.
void StreamCore::send_scratch() {
  ByteBuffer& scratch = hub_.scratch();
  if (scratch.empty()) return;
  if (write_ != nullptr) {
    queued_.append(scratch.view());
  } else if (!write_broken_) {
    // libuv does not write through the pointer.
    const uv_buf_t bytes =
        uv_buf_init(const_cast<char*>(scratch.view().data()), static_cast<unsigned>(scratch.size()));
    const int sent = uv_try_write(reinterpret_cast<uv_stream_t*>(socket_), &bytes, 1);
    if (sent < 0 && sent != UV_EAGAIN) {
      write_failed(sent);
    } else {
      scratch.consume(static_cast<std::size_t>(std::max(sent, 0)));
      if (!scratch.empty()) start_write(scratch);
    }
  }
  scratch.clear();
}

// Takes the content of `rest`, which the caller clears.
void StreamCore::start_write(ByteBuffer& rest) {
  auto* request = new WriteRequest;
  // A slow reader must not keep a large scratch buffer for a few bytes.
  if (rest.size() < rest.capacity() / 2) {
    request->bytes.append(rest.view());
  } else {
    request->bytes = std::move(rest);
  }
  request->loop = &hub_.loop();
  request->core = this;
  request->uv.data = request;
  const std::string_view view = request->bytes.view();
  const uv_buf_t bytes = uv_buf_init(const_cast<char*>(view.data()), static_cast<unsigned>(view.size()));
  const auto written = [](uv_write_t* uv, int status) {
    const std::unique_ptr<WriteRequest> done(static_cast<WriteRequest*>(uv->data));
    if (done->core == nullptr) return;
    const CallbackScope scope(*done->loop);
    done->core->on_written(status);
  };
  const int code = uv_write(&request->uv, reinterpret_cast<uv_stream_t*>(socket_), &bytes, 1, written);
  if (code != 0) {
    delete request;
    write_failed(code);
    return;
  }
  write_ = request;
}

void StreamCore::on_written(int status) {
  // The thread has written nothing while write_ was under way, so the scratch buffer is still empty.
  const SessionUse use(*this);
  write_ = nullptr;
  if (status < 0) write_failed(status);
  if (!queued_.empty()) {
    std::swap(hub_.scratch(), queued_);
    send_scratch();
    queued_.release_if_empty();
  }
  schedule_flush();
}

// The peer does not take our bytes; what it said before that (an alert, for instance) may still be in the
// socket and is the better reason, so the read side gets a moment to find it.
void StreamCore::write_failed(int code) {
  write_broken_ = true;
  if (state_ == State::kOpen || state_ == State::kHandshaking) {
    why_ = Error{fmt::format("the connection broke: {}", uv_strerror(code))};
    start_timer(kLastWordsTimeout);
  }
}

}  // namespace ringhold
