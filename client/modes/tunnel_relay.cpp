// The life of a relay: it reads until the gate admits the program, connects, and copies. It never connects a
// second time, since a command could then be executed twice. When one side ends, the other still gets all
// that was sent.
#include "client/modes/tunnel_relay.h"

#include <poll.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <cstddef>

#include "common/base/byte_buffer.h"
#include "common/base/limits.h"
#include "common/tls/limits.h"

namespace ringhold::client {

namespace {

// A socket that nothing is wanted of is left out, or its hang-up would end every poll.
pollfd interest_in(int socket, bool reads, bool writes) {
  return {reads || writes ? socket : -1, static_cast<short>((reads ? POLLIN : 0) | (writes ? POLLOUT : 0)),
          0};
}

class TunnelRelay {
 public:
  TunnelRelay(const RelayEnds& ends, Gate& gate) : ends_(ends), gate_(gate) {}

  Result<void> run() {
    while (!gate_.has_admitted()) {
      if (!deliver_own_replies() || !program_sends_ || !wait_for_program(true, false)) return verdict_;
      read_program();
    }
    const auto server = ends_.connect();
    if (!server) {
      buffers_.to_program.append(gate_.unavailable(server.error()));
      deliver_rest(buffers_.to_program);
      return server.error();
    }
    buffers_.to_program.append(gate_.greeting());
    if (!deliver_own_replies()) return verdict_;
    const Result<void> outcome = copy(**server);
    return verdict_ ? outcome : verdict_;
  }

 private:
  // Nothing is read meanwhile, so the replies to one read are all that is ever held.
  bool deliver_own_replies() {
    while (!buffers_.to_program.empty()) {
      if (!wait_for_program(false, true)) return false;
      write_program(buffers_.to_program);
    }
    return true;
  }

  Result<void> copy(TlsConnection& server) {
    ByteBuffer& replies = server.input();
    Result<void> outcome = pass_on(server);
    while (outcome && !server.said_goodbye()) {
      const bool takes_commands = program_sends_ && server.unsent() < limits::kTunnelBufferBytes;
      const bool takes_replies = replies.size() < limits::kTunnelBufferBytes;
      if (!wait(interest_in(ends_.program, takes_commands, !replies.empty()),
                interest_in(server.socket(), takes_replies, server.unsent() > 0)))
        return {};
      if (takes_commands && polled_[0].revents != 0) read_program();
      outcome = pass_on(server);
      if (outcome && takes_replies && polled_[1].revents != 0) {
        if (const auto got = server.read_some(); !got) outcome = got.error();
      }
      write_program(replies);
    }
    deliver_rest(replies);
    return server.said_goodbye() || has_said_goodbye_ ? Result<void>() : outcome;
  }

  // The server must hear at once that the program has gone, so that it takes no element for it.
  Result<void> pass_on(TlsConnection& server) {
    if (ByteBuffer& commands = buffers_.to_server; !commands.empty()) {
      if (const auto queued = server.queue(commands.view()); !queued) return queued.error();
      commands.clear();
      if (commands.capacity() > limits::kMiB) commands.release_if_empty();
    }
    if (!program_sends_ && !has_said_goodbye_) {
      server.queue_goodbye();
      has_said_goodbye_ = true;
    }
    return server.send_some();
  }

  // The program may read only when it has written everything, so what it still writes is dropped.
  void deliver_rest(ByteBuffer& replies) {
    while (!replies.empty() && wait_for_program(program_sends_, true)) {
      read_program();
      buffers_.to_server.clear();
      write_program(replies);
    }
  }

  // A refusal by the gate counts as the end of the program's input.
  void read_program() {
    if (!program_sends_) return;
    ByteBuffer& input = buffers_.from_program;
    const ssize_t got =
        ::recv(ends_.program, input.prepare(limits::kTunnelBufferBytes), limits::kTunnelBufferBytes, 0);
    if (got <= 0) {
      program_sends_ = got < 0 && errno == EAGAIN;
      return;
    }
    input.commit(static_cast<std::size_t>(got));
    verdict_ = gate_.filter(buffers_);
    program_sends_ = verdict_.ok();
    if (input.capacity() > limits::kMiB) input.release_if_empty();
  }

  // Replies to a program that has gone are dropped, while its last commands are still passed on.
  void write_program(ByteBuffer& replies) const {
    if (replies.empty()) return;
    const ssize_t sent = ::send(ends_.program, replies.view().data(), replies.size(), MSG_NOSIGNAL);
    if (sent >= 0) return replies.consume(static_cast<std::size_t>(sent));
    if (errno != EAGAIN) replies.clear();
  }

  bool wait_for_program(bool reads, bool writes) {
    return wait(interest_in(ends_.program, reads, writes), {-1, 0, 0});
  }

  // False if the tunnel ends, the program is not admitted in time, or the server does not answer the goodbye.
  bool wait(const pollfd& program, const pollfd& server) {
    polled_ = {program, server, interest_in(ends_.stop, true, false)};
    std::chrono::milliseconds timeout{-1};
    if (program.fd < 0 && server.events == POLLIN) timeout = limits::kHalfClosedTimeout;
    if (ends_.admit_by && !gate_.has_admitted()) {
      timeout =
          std::chrono::ceil<std::chrono::milliseconds>(*ends_.admit_by - std::chrono::steady_clock::now());
      if (timeout.count() <= 0) return false;
    }
    const int ready = ::poll(polled_.data(), polled_.size(), static_cast<int>(timeout.count()));
    return ready < 0 ? errno == EINTR : ready > 0 && polled_[2].revents == 0;
  }

  const RelayEnds& ends_;
  Gate& gate_;
  GateBuffers buffers_;
  Result<void> verdict_;  // of the gate
  std::array<pollfd, 3> polled_{};
  bool program_sends_ = true;
  bool has_said_goodbye_ = false;
};

}  // namespace

Result<void> relay_connection(const RelayEnds& ends, Gate& gate) {
  return TunnelRelay(ends, gate).run();
}

}  // namespace ringhold::client
