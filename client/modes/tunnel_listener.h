// TunnelListener: the Unix socket or loopback port on which `ringhold tunnel` accepts plaintext connections.
#pragma once

#include <cstdint>
#include <string>

#include "common/base/result.h"
#include "common/loop/descriptor.h"

namespace ringhold::client {

class TunnelListener {
 public:
  TunnelListener() = default;
  ~TunnelListener();  // Removes the socket's file.
  TunnelListener(const TunnelListener&) = delete;
  TunnelListener& operator=(const TunnelListener&) = delete;

  // The socket file gets mode 0600. An existing file is replaced only if it is a socket on which nobody
  // listens. Call this before other threads start, because it changes the umask.
  Result<void> listen_at_path(const std::string& path);
  // Port 0 selects any free port.
  Result<void> listen_on_loopback(std::uint16_t port);

  const std::string& name() const { return name_; }
  int socket() const { return socket_.get(); }
  // Returns a non-blocking socket, or an invalid descriptor if no client is waiting.
  Result<Descriptor> accept() const;

 private:
  Error last_error() const;

  Descriptor socket_{-1};
  std::string name_;
  bool owns_file_ = false;
};

}  // namespace ringhold::client
