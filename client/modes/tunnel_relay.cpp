// A relay reads until the gate admits the program, then connects to the server and copies bytes. When one
// side closes, the other side still receives everything that was sent. The relay reconnects only after a
// logout that the server has answered, so no command is executed twice and no reply is skipped.
#include "client/modes/tunnel_relay.h"

#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstddef>
#include <string>
#include <utility>

#include "common/base/byte_buffer.h"
#include "common/base/limits.h"
#include "common/tls/limits.h"

namespace ringhold::client {

namespace {

// Returns the poll(2) entry for a socket. A socket with no events of interest is left out, because its
// hang-up would end every poll().
pollfd interest_in(int socket, bool reads, bool writes) {
  return {reads || writes ? socket : -1, static_cast<short>((reads ? POLLIN : 0) | (writes ? POLLOUT : 0)),
          0};
}

class TunnelRelay {
 public:
  explicit TunnelRelay(RelayEnds ends) : ends_(std::move(ends)) {}

  Result<void> run() {
    Result<void> outcome = serve_login();
    while (std::exchange(is_logout_answered_, false)) {
      gate_ = ends_.make_gate();
      // Drop the time limit. The program has presented the tunnel's secret, and may now keep the connection
      // idle in a pool.
      ends_.admit_by.reset();
      has_said_goodbye_ = false;
      filter();
      outcome = serve_login();
    }
    return outcome;
  }

 private:
  bool is_logging_out() const { return !gate_->logout_reply().empty(); }
  bool expects_input() const { return program_sends_ && !is_logging_out(); }

  Result<void> serve_login() {
    while (!gate_->has_admitted()) {
      if (!deliver_own_replies() || !program_sends_ || !wait_for_program(true, false)) return filter_result_;
      read_program();
    }
    const auto server = ends_.connect();
    if (!server) {
      buffers_.to_program.append(gate_->unavailable(server.error()));
      deliver_remaining_replies(buffers_.to_program);
      return server.error();
    }
    buffers_.to_program.append(gate_->greeting());
    if (!deliver_own_replies()) return filter_result_;
    const Result<void> outcome = copy(**server);
    return filter_result_ ? outcome : filter_result_;
  }

  // Sends the replies that the Gate has produced itself. Nothing is read meanwhile, so at most the replies to
  // one read are buffered.
  bool deliver_own_replies() {
    while (!buffers_.to_program.empty()) {
      if (!wait_for_program(false, true)) return false;
      write_program(buffers_.to_program);
    }
    return true;
  }

  Result<void> copy(TlsConnection& server) {
    ByteBuffer& replies = server.input();
    std::string tail;
    Result<void> outcome = forward_to_server(server);
    while (outcome && !server.was_closed_cleanly()) {
      const bool takes_commands = expects_input() && server.unsent() < limits::kTunnelBufferBytes;
      const bool takes_replies = replies.size() < limits::kTunnelBufferBytes;
      if (!wait(interest_in(ends_.program, takes_commands, !replies.empty()),
                interest_in(server.socket(), takes_replies, server.unsent() > 0)))
        return {};
      if (takes_commands && polled_[0].revents != 0) read_program();
      outcome = forward_to_server(server);
      if (outcome && takes_replies && polled_[1].revents != 0) outcome = read_server(server, tail);
      write_program(replies);
    }
    deliver_remaining_replies(replies);
    is_logout_answered_ =
        is_logging_out() && server.was_closed_cleanly() && replies.empty() && tail == gate_->logout_reply();
    return server.was_closed_cleanly() || has_said_goodbye_ ? Result<void>() : outcome;
  }

  // During a logout, keeps the server's last bytes in `tail`, to compare them with the expected reply.
  Result<void> read_server(TlsConnection& server, std::string& tail) const {
    const std::size_t before = server.input().size();
    if (const auto got = server.read_some(); !got) return got.error();
    if (!is_logging_out()) return {};
    tail += server.input().view().substr(before);
    tail.erase(0, tail.size() - std::min(tail.size(), gate_->logout_reply().size()));
    return {};
  }

  // Forwards commands. If the program has gone, the server is told immediately, so that it pops no element
  // for a blocked command.
  Result<void> forward_to_server(TlsConnection& server) {
    if (ByteBuffer& commands = buffers_.to_server; !commands.empty()) {
      if (const auto queued = server.queue(commands.view()); !queued) return queued.error();
      commands.clear();
      if (commands.capacity() > limits::kMiB) commands.release_if_empty();
    }
    if (!expects_input() && !has_said_goodbye_) {
      server.queue_close_notify();
      has_said_goodbye_ = true;
    }
    return server.send_some();
  }

  // Delivers the remaining replies. Further input is read and dropped, because the program may not read until
  // it has written everything.
  void deliver_remaining_replies(ByteBuffer& replies) {
    while (!replies.empty() && wait_for_program(expects_input(), true)) {
      read_program();
      buffers_.to_server.clear();
      write_program(replies);
    }
  }

  void read_program() {
    if (!expects_input()) return;
    ByteBuffer& input = buffers_.from_program;
    const ssize_t got =
        ::recv(ends_.program, input.prepare(limits::kTunnelBufferBytes), limits::kTunnelBufferBytes, 0);
    if (got <= 0) {
      program_sends_ = got < 0 && errno == EAGAIN;
      return;
    }
    input.commit(static_cast<std::size_t>(got));
    filter();
    if (input.capacity() > limits::kMiB) input.release_if_empty();
  }

  // Passes the program's input through the Gate. A refusal counts as the end of the program's input.
  void filter() {
    filter_result_ = gate_->filter(buffers_);
    program_sends_ = filter_result_.ok();
  }

  // Writes replies to the local program. Replies to a program that has gone are dropped, but its last
  // commands are still forwarded.
  void write_program(ByteBuffer& replies) const {
    if (replies.empty()) return;
    const ssize_t sent = ::send(ends_.program, replies.view().data(), replies.size(), MSG_NOSIGNAL);
    if (sent >= 0) return replies.consume(static_cast<std::size_t>(sent));
    if (errno != EAGAIN) replies.clear();
  }

  bool wait_for_program(bool reads, bool writes) {
    return wait(interest_in(ends_.program, reads, writes), {-1, 0, 0});
  }

  // Waits until a socket is ready. Returns false if the tunnel ends, if the program does not pass the Gate in
  // time, or if a close or a logout times out.
  bool wait(const pollfd& program, const pollfd& server) {
    polled_ = {program, server, interest_in(ends_.stop, true, false)};
    std::chrono::milliseconds timeout{-1};
    if (is_logging_out() || (program.fd < 0 && server.events == POLLIN)) timeout = limits::kHalfClosedTimeout;
    if (ends_.admit_by && !gate_->has_admitted()) {
      timeout =
          std::chrono::ceil<std::chrono::milliseconds>(*ends_.admit_by - std::chrono::steady_clock::now());
      if (timeout.count() <= 0) return false;
    }
    const int ready = ::poll(polled_.data(), polled_.size(), static_cast<int>(timeout.count()));
    return ready < 0 ? errno == EINTR : ready > 0 && polled_[2].revents == 0;
  }

  RelayEnds ends_;
  std::unique_ptr<Gate> gate_ = ends_.make_gate();
  GateBuffers buffers_;
  Result<void> filter_result_;  // The last result of Gate::filter().
  std::array<pollfd, 3> polled_{};
  bool program_sends_ = true;
  bool has_said_goodbye_ = false;
  bool is_logout_answered_ = false;
};

}  // namespace

Result<void> relay_connection(const RelayEnds& ends) {
  return TunnelRelay(ends).run();
}

}  // namespace ringhold::client
