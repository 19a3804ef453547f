// The life of a stream, and how it ends.
#include "common/net/stream_core.h"

#include <fmt/format.h>
#include <sys/socket.h>

#include <utility>

#include "common/base/check.h"
#include "common/base/log.h"
#include "common/net/uv_stream.h"
#include "common/net/write_request.h"

namespace ringhold {

StreamCore::StreamCore(StreamHub& hub, TlsContextPtr context)
    : hub_(hub),
      context_(std::move(context)),
      account_(hub.memory(), hub.loop(), [&hub] { hub.close_chosen_soon(); }) {
  hub_.add(*this);
}

StreamCore::~StreamCore() {
  orphan();
}

void StreamCore::orphan() {
  stream_ = nullptr;
  handler_ = nullptr;
  observer_ = nullptr;
  if (state_ != State::kClosed) dispose();
  account_.close();
}

void StreamCore::close() {
  if (state_ == State::kConnecting || state_ == State::kHandshaking)
    return abort(Error{"closed by this side"});
  if (state_ == State::kOpen) end(Error{"closed by this side"});
}

void StreamCore::abort(Error why) {
  if (state_ != State::kClosed) finish(std::move(why));
}

void StreamCore::close_if_untrusted(TrustCheck& trust) {
  if (state_ == State::kConnecting || state_ == State::kHandshaking)
    return abort(Error{"the trusted CAs have changed during the handshake"});
  if (state_ != State::kOpen || session_->is_peer_trusted(trust)) return;
  log::warn("{}: closing the connection: its certificate (CN={}) is no longer trusted", peer_.address.text(),
            peer_.common_name);
  abort(Error{"the peer's certificate is no longer trusted"});
}

bool StreamCore::is_outdated(std::uint64_t own_ca) const {
  if (own_ca_ == own_ca || is_being_renewed_) return false;
  return state_ == State::kConnecting || state_ == State::kHandshaking || (is_open() && is_link());
}

void StreamCore::renew() {
  is_being_renewed_ = true;
  if (handler_ == nullptr || !handler_->on_outdated())
    abort(Error{"the link is renewed for a new certificate"});
}

// Starts closing in order. `why` is the reason for the user.
void StreamCore::end(Error why) {
  end_busy_signal();
  why_ = std::move(why);
  state_ = State::kClosing;
  goodbye_due_ = true;
  start_timer(is_half_closed_ ? hub_.timeouts().half_closed : hub_.timeouts().close);
  update_reading();  // continues while closing, so that a peer that is still sending can then read our last
                     // data
  schedule_flush();
}

// Goes as far towards the end as the kernel lets it.
void StreamCore::closing_step() {
  if (write_broken_) return finish(why_);
  const bool output_left = intact_ && stream_ != nullptr && (!stream_->output().empty() || !chain_.empty());
  if (output_left || write_ != nullptr) return;
  if (goodbye_due_) {
    goodbye_due_ = false;
    session_->goodbye(hub_.scratch());
    send_scratch();
    if (write_broken_) return finish(why_);
    if (write_ != nullptr) return;
  }
  if (peer_ended_) return finish(why_);
  uv_os_fd_t fd = -1;
  uv_fileno(reinterpret_cast<uv_handle_t*>(socket_), &fd);
  ::shutdown(fd, SHUT_WR);
  state_ = State::kLingering;
  start_timer(hub_.timeouts().linger);
  update_reading();
}

// Closes the socket now, and notifies the observer and the user.
void StreamCore::finish(Error why) {
  why_ = std::move(why);
  has_dropped_output_ = socket_ != nullptr && unsent() > 0;
  dispose();
  if (HandshakeObserver* observer = std::exchange(observer_, nullptr)) {
    account_.close();
    observer->on_gone(*this);
    return;
  }
  // Deferred: the user may be on the stack, and may be in the middle of its input.
  hub_.loop().defer([weak = weak_from_this()] {
    const auto self = weak.lock();
    if (self == nullptr || self->stream_ == nullptr) return;
    for (ByteBuffer* buffer : {&self->stream_->input(), &self->stream_->output()}) {
      buffer->clear();
      buffer->release_if_empty();
    }
    self->account_.close();
    if (StreamHandler* handler = std::exchange(self->handler_, nullptr)) handler->on_closed(self->why_);
  });
}

// Lets go of everything that the loop or the process counts, but for the user's buffers.
void StreamCore::dispose() {
  state_ = State::kClosed;
  end_busy_signal();
  hub_.remove(*this);
  if (attempt_ != nullptr) std::exchange(attempt_, nullptr)->cancel();
  if (write_ != nullptr) std::exchange(write_, nullptr)->core = nullptr;
  if (socket_ != nullptr) {
    socket_->data = nullptr;
    close_and_free(std::exchange(socket_, nullptr));
  }
  timer_.reset();
  session_.reset();
  context_.reset();
  queued_.clear();
  queued_.release_if_empty();
  chain_ = {};
  admission_.reset();
}

}  // namespace ringhold
