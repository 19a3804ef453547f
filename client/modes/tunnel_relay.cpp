// The life of a relay: it reads the program's first line, connects, and copies. It never connects a second
// time, since a command could then be executed twice. When one side ends, the other still gets all that was
// sent.
#include "client/modes/tunnel_relay.h"

#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstddef>
#include <string_view>

#include "common/base/byte_buffer.h"
#include "common/base/limits.h"
#include "common/resp/reply_writer.h"
#include "common/tls/limits.h"

namespace ringhold::client {

namespace {

// A web page can make a browser send HTTP, TLS or STUN to a local port, with commands in later lines. The
// last two begin with a control character.
bool may_come_from_browser(std::string_view first_line) {
  const auto is_control = [](unsigned char c) { return c < ' ' && c != '\r' && c != '\t'; };
  return first_line.find(" HTTP/") != std::string_view::npos ||
         std::any_of(first_line.begin(), first_line.end(), is_control);
}

// A socket that nothing is wanted of is left out, or its hang-up would end every poll.
pollfd interest_in(int socket, bool reads, bool writes) {
  return {reads || writes ? socket : -1, static_cast<short>((reads ? POLLIN : 0) | (writes ? POLLOUT : 0)),
          0};
}

class TunnelRelay {
 public:
  explicit TunnelRelay(const RelayEnds& ends) : ends_(ends) {}

  Result<void> run() {
    while (sent_.view().find('\n') == std::string_view::npos) {
      if (sent_.size() > limits::kInlineBytesMax)
        return Error{"refused a connection whose first line is too long"};
      if (!program_sends_ || !wait(interest_in(ends_.program, true, false), {-1, 0, 0})) return {};
      read_program();
    }
    if (may_come_from_browser(sent_.view().substr(0, sent_.view().find('\n'))))
      return Error{"refused a connection that began as HTTP or TLS: the tunnel takes plain RESP"};
    const auto server = ends_.connect();
    if (server) return copy(**server);
    refuse_program(ends_.program, server.error());
    return server.error();
  }

 private:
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
    if (!sent_.empty()) {
      if (const auto queued = server.queue(sent_.view()); !queued) return queued.error();
      sent_.clear();
    }
    if (!program_sends_ && !has_said_goodbye_) {
      server.queue_goodbye();
      has_said_goodbye_ = true;
    }
    return server.send_some();
  }

  // The program may read only when it has written everything, so what it still writes is dropped.
  void deliver_rest(ByteBuffer& replies) {
    while (!replies.empty() && wait(interest_in(ends_.program, program_sends_, true), {-1, 0, 0})) {
      read_program();
      sent_.clear();
      write_program(replies);
    }
  }

  void read_program() {
    const ssize_t got =
        ::recv(ends_.program, sent_.prepare(limits::kTunnelBufferBytes), limits::kTunnelBufferBytes, 0);
    if (got > 0) return sent_.commit(static_cast<std::size_t>(got));
    if (got == 0 || errno != EAGAIN) program_sends_ = false;
  }

  // Replies to a program that has gone are dropped, while its last commands are still passed on.
  void write_program(ByteBuffer& replies) const {
    if (replies.empty()) return;
    const ssize_t sent = ::send(ends_.program, replies.view().data(), replies.size(), MSG_NOSIGNAL);
    if (sent >= 0) return replies.consume(static_cast<std::size_t>(sent));
    if (errno != EAGAIN) replies.clear();
  }

  // False if the tunnel ends, or if the server does not answer the goodbye.
  bool wait(const pollfd& program, const pollfd& server) {
    polled_ = {program, server, interest_in(ends_.stop, true, false)};
    constexpr auto kCloseTimeoutMs =
        static_cast<int>(std::chrono::milliseconds(limits::kHalfClosedTimeout).count());
    const bool awaits_goodbye = program.fd < 0 && server.events == POLLIN;
    const int ready = ::poll(polled_.data(), polled_.size(), awaits_goodbye ? kCloseTimeoutMs : -1);
    return ready < 0 ? errno == EINTR : ready > 0 && polled_[2].revents == 0;
  }

  const RelayEnds& ends_;
  ByteBuffer sent_;  // by the program, and not passed on yet
  std::array<pollfd, 3> polled_{};
  bool program_sends_ = true;
  bool has_said_goodbye_ = false;
};

}  // namespace

Result<void> relay_connection(const RelayEnds& ends) {
  return TunnelRelay(ends).run();
}

void refuse_program(int socket, const Error& why) {
  ByteBuffer reply;
  ReplyWriter(reply, RespVersion::k2).error("ERR ringhold tunnel: " + why.message);
  (void)::send(socket, reply.view().data(), reply.size(), MSG_NOSIGNAL);
}

}  // namespace ringhold::client
