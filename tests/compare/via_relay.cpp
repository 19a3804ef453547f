// A library for LD_PRELOAD that redirects connections from 127.0.0.1 to the same port of 127.0.0.2, where
// relay.py listens. Proxies and replicas read the same addresses from servers.json, so configuration alone
// cannot delay only the connections between replicas.

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstring>

extern "C" int connect(int fd, const sockaddr* address, socklen_t length) {
  sockaddr_in redirected{};
  if (length == sizeof redirected && address->sa_family == AF_INET) {
    std::memcpy(&redirected, address, sizeof redirected);
    if (redirected.sin_addr.s_addr == htonl(INADDR_LOOPBACK)) {
      redirected.sin_addr.s_addr = htonl(INADDR_LOOPBACK + 1);
      address = reinterpret_cast<const sockaddr*>(&redirected);
    }
  }
  return static_cast<int>(syscall(SYS_connect, fd, address, length));
}
