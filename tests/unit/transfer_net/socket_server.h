// A server on loopback with a thread for each connection, so that its side of a test reads as a script.
#pragma once

#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <functional>
#include <string>
#include <thread>
#include <vector>

#include "common/base/check.h"
#include "common/tls/certificate.h"
#include "tests/unit/net/test_certificates.h"

namespace ringhold::test {

// The server's end of a connection. All calls block, at most until the server is destroyed.
struct ServedSocket {
  // Empty at the end.
  std::string read() const {
    std::string bytes(std::size_t{64} * 1024, '\0');
    const int size = static_cast<int>(bytes.size());
    const ssize_t got =
        ssl ? SSL_read(ssl.get(), bytes.data(), size) : ::recv(fd, bytes.data(), bytes.size(), 0);
    bytes.resize(got > 0 ? static_cast<std::size_t>(got) : 0);
    return bytes;
  }
  std::string read_all() const {
    std::string all;
    for (std::string part = read(); !part.empty(); part = read()) all += part;
    return all;
  }
  bool write(std::string_view bytes) const {
    const ssize_t sent = ssl ? SSL_write(ssl.get(), bytes.data(), static_cast<int>(bytes.size()))
                             : ::send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    return sent == static_cast<ssize_t>(bytes.size());
  }

  int fd = -1;
  SslPtr ssl;
};

// `client_ca_pem`: if not empty, clients must show a certificate of that CA.
inline SslContextPtr make_server_tls(const PemPair& identity, const std::string& client_ca_pem = {}) {
  SslContextPtr context(SSL_CTX_new(TLS_server_method()));
  SSL_CTX_use_certificate(context.get(), parse_certificates(identity.cert, "certificate")->front().get());
  SSL_CTX_use_PrivateKey(context.get(), parse_private_key(identity.key, "key")->get());
  if (client_ca_pem.empty()) return context;
  X509_STORE_add_cert(SSL_CTX_get_cert_store(context.get()),
                      parse_certificates(client_ca_pem, "CA")->front().get());
  SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  return context;
}

class SocketServer {
 public:
  using Script = std::function<void(ServedSocket&)>;

  explicit SocketServer(Script script, SslContextPtr tls = nullptr)
      : script_(std::move(script)), tls_(std::move(tls)) {
    std::signal(SIGPIPE, SIG_IGN);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    auto* const general = reinterpret_cast<sockaddr*>(&address);
    INVARIANT(::bind(listener_, general, size) == 0 && ::listen(listener_, 64) == 0);
    INVARIANT(::getsockname(listener_, general, &size) == 0);
    port_ = ntohs(address.sin_port);
    acceptor_ = std::thread([this] { accept_all(); });
  }
  ~SocketServer() {
    ::shutdown(listener_, SHUT_RDWR);
    acceptor_.join();
    ::close(listener_);
    for (const int fd : sockets_) ::shutdown(fd, SHUT_RDWR);
    for (std::thread& thread : threads_) thread.join();
    for (const int fd : sockets_) ::close(fd);
  }
  SocketServer(const SocketServer&) = delete;
  SocketServer& operator=(const SocketServer&) = delete;

  std::uint16_t port() const { return port_; }
  int connections() const { return connections_; }

 private:
  void accept_all() {
    for (int fd = ::accept(listener_, nullptr, nullptr); fd >= 0;
         fd = ::accept(listener_, nullptr, nullptr)) {
      ++connections_;
      sockets_.push_back(fd);
      threads_.emplace_back([this, fd] { serve(fd); });
    }
  }
  void serve(int fd) {
    ServedSocket socket{fd, SslPtr(tls_ ? SSL_new(tls_.get()) : nullptr)};
    if (!tls_ || (SSL_set_fd(socket.ssl.get(), fd) == 1 && SSL_accept(socket.ssl.get()) == 1))
      script_(socket);
    ::shutdown(fd, SHUT_WR);
  }

  Script script_;
  SslContextPtr tls_;
  int listener_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  std::uint16_t port_ = 0;
  std::atomic<int> connections_ = 0;
  std::vector<int> sockets_;
  std::vector<std::thread> threads_;
  std::thread acceptor_;
};

}  // namespace ringhold::test
