// TunnelListener: where `ringhold tunnel` takes plaintext, on a Unix socket or on a port of 127.0.0.1.
#pragma once

#include <cstdint>
#include <string>

#include "common/base/result.h"
#include "common/loop/descriptor.h"

namespace ringhold::client {

class TunnelListener {
 public:
  TunnelListener() = default;
  ~TunnelListener();  // removes the socket's file
  TunnelListener(const TunnelListener&) = delete;
  TunnelListener& operator=(const TunnelListener&) = delete;

  // The file gets mode 0600. It replaces only a socket that nobody listens on. No other thread may run yet.
  Result<void> listen_at_path(const std::string& path);
  // Port 0 is any free one.
  Result<void> listen_on_loopback(std::uint16_t port);

  const std::string& name() const { return name_; }
  int socket() const { return socket_.get(); }
  // A non-blocking socket; none if no client waits.
  Result<Descriptor> accept() const;

 private:
  Error last_error() const;

  Descriptor socket_{-1};
  std::string name_;
  bool owns_file_ = false;
};

}  // namespace ringhold::client
