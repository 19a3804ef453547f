#include "client/modes/tunnel_listener.h"

#include <fmt/format.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

namespace ringhold::client {

namespace {

Descriptor open_local_socket(int family) {
  return Descriptor(::socket(family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
}

// Returns true if the path is a socket on which nobody listens. A tunnel that was killed leaves such a file
// behind.
bool is_abandoned_socket(const sockaddr_un& address) {
  struct stat file {};
  if (::lstat(address.sun_path, &file) != 0 || !S_ISSOCK(file.st_mode)) return false;
  const Descriptor probe = open_local_socket(AF_UNIX);
  return ::connect(probe.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 &&
         errno == ECONNREFUSED;
}

}  // namespace

TunnelListener::~TunnelListener() {
  if (owns_file_) ::unlink(name_.c_str());
}

Result<void> TunnelListener::listen_at_path(const std::string& path) {
  name_ = path;
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path.size() >= sizeof address.sun_path)
    return Error{
        fmt::format("{}: the path of a socket has at most {} bytes", path, sizeof address.sun_path - 1)};
  path.copy(address.sun_path, path.size());
  if (is_abandoned_socket(address)) ::unlink(path.c_str());
  socket_ = open_local_socket(AF_UNIX);
  const mode_t mask = ::umask(0177);
  owns_file_ = ::bind(socket(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
  ::umask(mask);
  if (!owns_file_ || ::listen(socket(), SOMAXCONN) != 0) return last_error();
  return {};
}

Result<void> TunnelListener::listen_on_loopback(std::uint16_t port) {
  name_ = fmt::format("127.0.0.1:{}", port);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  address.sin_port = htons(port);
  socket_ = open_local_socket(AF_INET);
  const int on = 1;
  ::setsockopt(socket(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  ::setsockopt(socket(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);  // Accepted sockets inherit this option.
  auto* general = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof address;
  if (::bind(socket(), general, size) != 0 || ::listen(socket(), SOMAXCONN) != 0 ||
      ::getsockname(socket(), general, &size) != 0)
    return last_error();
  name_ = fmt::format("127.0.0.1:{}", ntohs(address.sin_port));
  return {};
}

Result<Descriptor> TunnelListener::accept() const {
  const int accepted = ::accept4(socket(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
  if (accepted < 0 && errno != EAGAIN && errno != ECONNABORTED) return last_error();
  return Descriptor(accepted);
}

Error TunnelListener::last_error() const {
  return Error{fmt::format("cannot listen at {}: {}", name_, std::strerror(errno))};
}

}  // namespace ringhold::client
