#include "client/connection/tcp_connect.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include <fmt/format.h>

namespace ringhold::client {

namespace {

// The longest time that a single poll() may wait. The limit exists because an interrupt may arrive just
// before poll() begins, and would otherwise be missed.
constexpr std::chrono::milliseconds kPollTimeMax{200};

Error describe_connect_failure(int code) {
  if (code == ECONNREFUSED) return Error{"connection refused: no server listens there"};
  if (code == ETIMEDOUT) return Error{"no answer to the attempt to connect"};
  return Error{fmt::format("cannot connect: {}", std::strerror(code))};
}

// Returns the result of an asynchronous connect(): 0 or an errno.
int connect_outcome(int socket) {
  int code = 0;
  socklen_t size = sizeof(code);
  return getsockopt(socket, SOL_SOCKET, SO_ERROR, &code, &size) == 0 ? code : errno;
}

Result<void> finish_connect(int socket, const addrinfo& target, Deadline deadline,
                            const std::atomic<bool>* interrupt) {
  if (::connect(socket, target.ai_addr, target.ai_addrlen) == 0) return {};
  if (errno != EINPROGRESS) return describe_connect_failure(errno);
  const auto events = poll_socket(socket, POLLOUT, deadline, interrupt);
  if (!events) return events.error();
  if (*events == 0) return describe_connect_failure(ETIMEDOUT);
  const int code = connect_outcome(socket);
  if (code != 0) return describe_connect_failure(code);
  return {};
}

// Enables TCP keepalive. A client that only listens to messages sends nothing, and would otherwise never
// notice that the server's machine is gone.
void enable_keepalive(int socket) {
  constexpr int kOn = 1;
  constexpr int kIdleSeconds = 15;
  constexpr int kProbeSeconds = 5;
  constexpr int kProbes = 3;
  setsockopt(socket, SOL_SOCKET, SO_KEEPALIVE, &kOn, sizeof(kOn));
  setsockopt(socket, IPPROTO_TCP, TCP_KEEPIDLE, &kIdleSeconds, sizeof(kIdleSeconds));
  setsockopt(socket, IPPROTO_TCP, TCP_KEEPINTVL, &kProbeSeconds, sizeof(kProbeSeconds));
  setsockopt(socket, IPPROTO_TCP, TCP_KEEPCNT, &kProbes, sizeof(kProbes));
}

}  // namespace

Result<AddressList> look_up(const Address& address) {
  addrinfo hints{};
  hints.ai_family = AF_UNSPEC;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const int code = getaddrinfo(address.host.c_str(), std::to_string(address.port).c_str(), &hints, &found);
  if (code != 0) return Error{fmt::format("cannot look up '{}': {}", address.host, gai_strerror(code))};
  return AddressList(found, &freeaddrinfo);
}

Result<int> tcp_connect(const addrinfo& target, Deadline deadline, const std::atomic<bool>* interrupt) {
  const int socket = ::socket(target.ai_family, target.ai_socktype | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (socket < 0) return describe_connect_failure(errno);
  const auto connected = finish_connect(socket, target, deadline, interrupt);
  if (!connected) {
    ::close(socket);
    return connected.error();
  }
  const int on = 1;  // Commands are sent in one piece, so Nagle's algorithm would only delay them.
  setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
  enable_keepalive(socket);
  return socket;
}

Result<short> poll_socket(int socket, short events, Deadline deadline, const std::atomic<bool>* interrupt) {
  while (true) {
    if (interrupt != nullptr && interrupt->load()) return Error{"interrupted"};
    auto pause = kPollTimeMax;
    if (deadline) {
      const auto left =
          std::chrono::ceil<std::chrono::milliseconds>(*deadline - std::chrono::steady_clock::now());
      if (left.count() <= 0) return short{0};
      pause = std::min(pause, left);
    }
    pollfd descriptor{.fd = socket, .events = events, .revents = 0};
    const int ready = ::poll(&descriptor, 1, static_cast<int>(pause.count()));
    if (ready > 0) return descriptor.revents;
    if (ready < 0 && errno != EINTR) return Error{fmt::format("poll: {}", std::strerror(errno))};
  }
}

}  // namespace ringhold::client
