#include "transfer/net/redis_stream.h"

#include <fmt/format.h>
#include <sys/socket.h>

#include <utility>

namespace ringhold::transfer {

namespace {

// The idle time before the first keepalive probe. libuv sends ten probes, one second apart, before it gives
// up.
constexpr unsigned kRedisKeepaliveSeconds = 60;
constexpr const char* kClosedHere = "closed by this side";
constexpr const char* kClosedThere = "closed by the peer";

// libuv owns a pending write until its callback runs, which may be after the stream has been destroyed.
struct PendingWrite {
  uv_write_t request{};
  std::string bytes;
};

Error connection_failure(int code) {
  return Error{fmt::format("the connection failed: {}", uv_strerror(code))};
}

}  // namespace

RedisStream::RedisStream(Resolver& resolver, const Address& address, SSL_CTX* tls, StreamHandler& handler,
                         std::chrono::milliseconds connect_timeout)
    : loop_(resolver.loop()),
      handler_(&handler),
      connect_timeout_(connect_timeout),
      timeout_timer_(loop_.make_timer([this] { on_timer(); })) {
  peer_.address = address;
  if (tls != nullptr) tls_ = TlsSession::connect_foreign(*tls, address.host);
  timeout_timer_->start(connect_timeout_);
  connect_ = TcpConnect::start(resolver, address,
                               [this](const Result<uv_tcp_t*>& connected) { on_dialed(connected); });
}

RedisStream::~RedisStream() {
  dispose();
}

void RedisStream::on_dialed(const Result<uv_tcp_t*>& connected) {
  connect_ = nullptr;
  if (!connected) return finish(connected.error());
  socket_ = *connected;
  socket_->data = this;
  uv_tcp_nodelay(socket_, 1);
  uv_tcp_keepalive(socket_, 1, kRedisKeepaliveSeconds);
  state_ = State::kHandshaking;
  receive({});
}

void RedisStream::on_timer() {
  if (state_ == State::kConnecting || state_ == State::kHandshaking) {
    return finish(Error{fmt::format(
        "cannot connect to {}: no answer within {} ms{}", peer_.address.text(), connect_timeout_.count(),
        state_ == State::kHandshaking ? " to the TLS handshake; check that this port uses TLS" : "")});
  }
  if (state_ == State::kClosing) return finish(Error{kClosedHere});
  finish(input_end_reason_.value_or(write_error_.value_or(Error{kClosedThere})));
}

// --- Input ---

void RedisStream::pause_reading() {
  is_paused_ = true;
  update_reading();
}

void RedisStream::resume_reading() {
  if (!std::exchange(is_paused_, false)) return;
  update_reading();
  if (input_end_reason_) loop_.at_turn_end(guard_.wrap([this] { end_after_input(); }));
}

void RedisStream::update_reading() {
  if (socket_ == nullptr) return;
  const bool is_full = state_ == State::kOpen && is_paused_ && input_.size() >= input_room();
  const bool wanted = !input_end_reason_ && !is_full;
  if (std::exchange(is_reading_, wanted) == wanted) return;
  if (!wanted) return static_cast<void>(uv_read_stop(handle()));
  const auto allocate = [](uv_handle_t* socket, std::size_t /*suggested*/, uv_buf_t* buffer) {
    *buffer = Loop::of(socket->loop).read_buffer();
  };
  const auto read = [](uv_stream_t* socket, ssize_t size, const uv_buf_t* buffer) {
    const CallbackScope scope(Loop::of(socket->loop));
    static_cast<RedisStream*>(socket->data)->on_read(size, buffer->base);
  };
  if (const int code = uv_read_start(handle(), allocate, read); code != 0) finish(connection_failure(code));
}

void RedisStream::on_read(ssize_t size, const char* bytes) {
  if (size == UV_EOF) return on_input_ended(Error{kClosedThere});
  if (size < 0) return on_input_ended(connection_failure(static_cast<int>(size)));
  if (size > 0 && state_ != State::kClosing) receive({bytes, static_cast<std::size_t>(size)});
}

void RedisStream::receive(std::string_view wire) {
  using Status = TlsSession::Status;
  if (has_tls_failed_) return;
  const std::size_t before = input_.size();
  Status status = Status::kOk;
  if (tls_) tls_->feed(wire);
  if (tls_ && state_ == State::kHandshaking) status = tls_->handshake(unwritten_ciphertext_);
  const bool is_established = status == Status::kOk;
  if (tls_ && is_established) status = tls_->read(input_, unwritten_ciphertext_);
  if (!tls_) input_.append(wire);
  has_tls_failed_ = status == Status::kFailed;
  const bool has_grown = input_.size() > before;
  if (state_ == State::kHandshaking && is_established) {
    state_ = State::kOpen;
    peer_.has_certificate = tls_ != nullptr;
    if (!write_error_) timeout_timer_->stop();
    if (handler_ != nullptr) handler_->on_connected();
    flush();
  }
  if (state_ == State::kHandshaking) send_output();
  if (state_ == State::kOpen && has_grown && !is_paused_ && handler_ != nullptr) handler_->on_input();
  if (status == Status::kFailed) return on_input_ended(tls_failure());
  if (status == Status::kGoodbye) return on_input_ended(Error{kClosedThere});
  update_reading();
}

Error RedisStream::tls_failure() const {
  switch (tls_->verification_result()) {
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
      return Error{
          fmt::format("the server's certificate is not valid for {}; connect by a name that it lists",
                      peer_.address.host)};
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
      return Error{"the server's certificate is signed by an unknown CA; give the file of that CA"};
    default:
      return tls_->failure();
  }
}

void RedisStream::on_input_ended(Error why) {
  if (state_ == State::kHandshaking) {
    return finish(Error{fmt::format("cannot connect to {} by TLS: {}", peer_.address.text(), why.message)});
  }
  if (state_ == State::kClosed) return;
  input_end_reason_ = std::move(why);
  update_reading();
  state_ == State::kClosing ? send_output() : end_after_input();
}

// Ends the stream after its input has ended. An owner that has paused reading first gets a chance to read the
// buffered input.
void RedisStream::end_after_input() {
  if (state_ != State::kOpen || !input_end_reason_) return;
  timeout_timer_->start(limits::kCloseTimeout);
  if (is_paused_ || std::exchange(has_received_close_notify_, true)) return;
  if (handler_ == nullptr || !handler_->on_goodbye()) finish(*input_end_reason_);
}

// --- Output ---

void RedisStream::flush() {
  if (unsent() > limits::kOutputHighBytes) is_drain_due_ = true;
  if (std::exchange(is_flush_due_, true)) return;
  loop_.at_turn_end(guard_.wrap([this] {
    is_flush_due_ = false;
    if (unsent() > limits::kOutputHighBytes) is_drain_due_ = true;
    send_output();
  }));
}

std::size_t RedisStream::unsent() const {
  return output_.size() + (socket_ == nullptr ? 0 : uv_stream_get_write_queue_size(handle()));
}

// Returns the next bytes to write to the socket, or an empty string if there is nothing to send.
std::string RedisStream::next_piece() {
  const bool is_ready = state_ != State::kHandshaking;
  const std::string_view plain = output_.view().substr(0, is_ready ? limits::kRedisWriteBytes : 0);
  if (tls_ && is_ready && !has_tls_failed_) {
    has_tls_failed_ = tls_->write(plain, unwritten_ciphertext_) == TlsSession::Status::kFailed;
    if (plain.empty() && state_ == State::kClosing && !std::exchange(has_sent_close_notify_, true))
      tls_->goodbye(unwritten_ciphertext_);
  }
  if (has_tls_failed_) write_error_ = tls_failure();
  std::string piece(tls_ ? unwritten_ciphertext_.view() : plain);
  unwritten_ciphertext_.clear();
  output_.consume(plain.size());
  return piece;
}

void RedisStream::send_output() {
  if (socket_ == nullptr || is_writing_) return;
  auto write = std::make_unique<PendingWrite>();
  if (!write_error_) write->bytes = next_piece();
  if (!write->bytes.empty()) {
    const auto written = [](uv_write_t* request, int status) {
      const std::unique_ptr<PendingWrite> ended(static_cast<PendingWrite*>(request->data));
      const CallbackScope scope(Loop::of(request->handle->loop));
      if (auto* self = static_cast<RedisStream*>(request->handle->data)) self->on_written(status);
    };
    const uv_buf_t buffer = uv_buf_init(write->bytes.data(), static_cast<unsigned>(write->bytes.size()));
    const int code = uv_write(&write->request, handle(), &buffer, 1, written);
    if (code == 0) {
      is_writing_ = true;
      PendingWrite* const pending = write.release();
      pending->request.data = pending;
      return;
    }
    write_error_ = connection_failure(code);
  }
  if (state_ == State::kClosing) {
    if (input_end_reason_ || write_error_) return finish(Error{kClosedHere});
    // Closing the socket with unread input would reset the connection, and might lose what was sent.
    uv_os_fd_t descriptor = -1;
    uv_fileno(reinterpret_cast<uv_handle_t*>(socket_), &descriptor);
    ::shutdown(descriptor, SHUT_WR);
  } else if (write_error_ && !timeout_timer_->active()) {
    timeout_timer_->start(limits::kCloseTimeout);
  }
}

void RedisStream::on_written(int status) {
  is_writing_ = false;
  if (status != 0) write_error_ = connection_failure(status);
  if (state_ == State::kClosing) timeout_timer_->start(limits::kCloseTimeout);
  send_output();
  if (state_ != State::kOpen || write_error_ || unsent() > limits::kOutputLowBytes) return;
  if (std::exchange(is_drain_due_, false) && handler_ != nullptr) handler_->on_drained();
}

// --- Closing ---

void RedisStream::close() {
  if (state_ == State::kClosing) return;
  if (state_ != State::kOpen) return abort();
  state_ = State::kClosing;
  timeout_timer_->start(limits::kCloseTimeout);
  update_reading();
  flush();
}

void RedisStream::abort() {
  finish(Error{kClosedHere});
}

// The owner is notified in a deferred call, because the owner may be the caller of this function.
void RedisStream::finish(Error why) {
  if (state_ == State::kClosed) return;
  dispose();
  loop_.defer(guard_.wrap([this, reason = std::move(why)] {
    output_.clear();
    if (StreamHandler* handler = std::exchange(handler_, nullptr)) handler->on_closed(reason);
  }));
}

void RedisStream::dispose() {
  state_ = State::kClosed;
  timeout_timer_->stop();
  if (connect_ != nullptr) std::exchange(connect_, nullptr)->cancel();
  if (socket_ == nullptr) return;
  socket_->data = nullptr;
  close_and_free(std::exchange(socket_, nullptr));
}

}  // namespace ringhold::transfer
