#include "client/connection/tls_connection.h"

#include <fmt/format.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include "client/connection/tcp_connect.h"
#include "common/base/limits.h"

namespace ringhold::client {

Deadline deadline_after(std::chrono::milliseconds timeout) {
  if (timeout.count() == 0) return std::nullopt;
  return std::chrono::steady_clock::now() + timeout;
}

namespace {

// Returns the deadline for the first of `targets`, which gets an equal share of the remaining time.
Deadline deadline_for_first(Deadline deadline, const addrinfo* targets) {
  if (!deadline) return deadline;
  int count = 0;
  for (; targets != nullptr; targets = targets->ai_next) ++count;
  const auto now = std::chrono::steady_clock::now();
  return now + (*deadline - now) / count;
}

}  // namespace

Result<std::unique_ptr<TlsConnection>> TlsConnection::connect(const TlsContextPtr& context,
                                                              const Options& options) {
  const Deadline deadline = deadline_after(options.timeout);
  const auto targets = look_up(options.address);
  if (!targets) return Error{fmt::format("{}: {}", options.address.text(), targets.error().message)};
  return connect(context, options, targets->get(), deadline);
}

Result<std::unique_ptr<TlsConnection>> TlsConnection::connect(const TlsContextPtr& context,
                                                              const Options& options, const addrinfo* targets,
                                                              Deadline deadline) {
  Error why;
  bool reached = false;
  for (const addrinfo* target = targets; target != nullptr; target = target->ai_next) {
    std::unique_ptr<TlsConnection> connection(new TlsConnection(context, options));
    const auto opened = connection->open(*target, deadline_for_first(deadline, target));
    if (opened.ok()) return connection;
    // Prefer the error of a server that was reached, because it says more than a refused connection at the
    // next address.
    if (!reached) why = opened.error();
    reached = reached || connection->socket_ >= 0;
  }
  return why;
}

TlsConnection::~TlsConnection() {
  if (socket_ < 0) return;
  if (session_) {
    session_->goodbye(cipher_out_);
    // This is best effort. If the alert does not fit into the socket's buffer, the server still sees the
    // close.
    (void)::send(socket_, cipher_out_.view().data(), cipher_out_.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
  }
  ::close(socket_);
}

Result<void> TlsConnection::open(const addrinfo& target, Deadline deadline) {
  const auto socket = tcp_connect(target, deadline, options_.interrupt);
  if (!socket) return make_error(socket.error().message);
  socket_ = *socket;
  return run_handshake(deadline);
}

Result<void> TlsConnection::run_handshake(Deadline deadline) {
  const std::string& host = options_.server_name.empty() ? options_.address.host : options_.server_name;
  auto session = TlsSession::connect(*context_, {.host = host, .protocol = options_.protocol});
  while (true) {
    session->feed(cipher_in_.view());
    auto status = session->handshake(cipher_out_);
    // The server's first records may directly follow its last handshake message.
    if (status == TlsSession::Status::kOk &&
        session->read(input_, cipher_out_) == TlsSession::Status::kFailed) {
      status = TlsSession::Status::kFailed;
    }
    cipher_in_.clear();
    // Flush even after a failure, because the output may contain an alert that tells the server the reason.
    const auto flushed = flush(deadline);
    if (status == TlsSession::Status::kFailed) return make_error(session->failure().message);
    if (!flushed) return flushed.error();
    if (status == TlsSession::Status::kOk) break;
    const auto events = wait(POLLIN, deadline, "no answer to the TLS handshake; is this a TLS port?");
    if (!events) return events.error();
    if (const auto got = read_socket(); !got) return got.error();
  }
  session_ = std::move(session);
  return {};
}

Result<void> TlsConnection::queue(std::string_view bytes) {
  if (session_->write(bytes, cipher_out_) != TlsSession::Status::kOk) {
    return make_error(session_->failure().message);
  }
  return {};
}

Result<void> TlsConnection::send(std::string_view bytes, Deadline deadline) {
  const Result<void> queued = queue(bytes);
  return queued ? flush(deadline) : queued;
}

Result<void> TlsConnection::receive(Deadline deadline) {
  const std::size_t before = input_.size();
  while (input_.size() == before) {
    if (const auto flushed = flush(deadline); !flushed) return flushed.error();
    const auto events = wait(POLLIN, deadline, timeout_error_);
    if (!events) return events.error();
    if (const auto got = read_some(); !got) return got.error();
  }
  return {};
}

Result<void> TlsConnection::read_available() {
  while (true) {
    const auto got = read_some();
    if (!got) return got.error();
    if (!*got) return {};
  }
}

Result<void> TlsConnection::send_some() {
  while (!cipher_out_.empty()) {
    const ssize_t sent = ::send(socket_, cipher_out_.view().data(), cipher_out_.size(), MSG_NOSIGNAL);
    if (sent >= 0) {
      cipher_out_.consume(static_cast<std::size_t>(sent));
      continue;
    }
    if (errno == EINTR) continue;
    if (errno == EAGAIN) break;
    // The server has closed the connection. The last data that it sent, such as a TLS alert, explains more
    // than "broken pipe".
    const int code = errno;
    if (session_) {
      if (const auto arrived = read_available(); !arrived) return arrived.error();
    }
    return make_error(fmt::format("the connection broke: {}", std::strerror(code)));
  }
  if (cipher_out_.capacity() > limits::kMiB) cipher_out_.release_if_empty();
  return {};
}

Result<void> TlsConnection::flush(Deadline deadline) {
  while (!cipher_out_.empty()) {
    if (const auto sent = send_some(); !sent) return sent.error();
    if (cipher_out_.empty()) break;
    const auto events =
        wait(session_ ? POLLIN | POLLOUT : POLLOUT, deadline, "the server takes no more commands");
    if (!events) return events.error();
    if (session_ && (*events & POLLIN) != 0) {
      if (const auto got = read_some(); !got) return got.error();
    }
  }
  return {};
}

Result<bool> TlsConnection::read_socket() {
  char* at = cipher_in_.prepare(limits::kReadChunkBytes);
  const ssize_t got = ::recv(socket_, at, limits::kReadChunkBytes, MSG_DONTWAIT);
  if (got > 0) {
    cipher_in_.commit(static_cast<std::size_t>(got));
    return true;
  }
  if (got == 0) return make_error("the server closed the connection");
  if (errno == EAGAIN || errno == EINTR) return false;
  return make_error(errno == ECONNRESET ? "the server reset the connection"
                                        : fmt::format("the connection broke: {}", std::strerror(errno)));
}

Result<bool> TlsConnection::read_some() {
  const auto got = read_socket();
  if (!got) return got.error();
  if (!*got) return false;
  session_->feed(cipher_in_.view());
  const auto status = session_->read(input_, cipher_out_);
  cipher_in_.clear();
  if (status == TlsSession::Status::kFailed) return make_error(session_->failure().message);
  was_closed_cleanly_ = was_closed_cleanly_ || status == TlsSession::Status::kGoodbye;
  if (status == TlsSession::Status::kGoodbye && input_.empty())
    return make_error("the server closed the connection");
  return true;
}

Result<short> TlsConnection::wait(short events, Deadline deadline, std::string_view what) {
  const auto ready = poll_socket(socket_, events, deadline, options_.interrupt);
  if (!ready) return make_error(ready.error().message);
  if (*ready == 0) return make_error(what);
  return *ready;
}

Error TlsConnection::make_error(std::string_view what) const {
  return Error{fmt::format("{}: {}", options_.address.text(), what)};
}

}  // namespace ringhold::client
