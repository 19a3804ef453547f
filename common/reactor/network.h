// Network: creates streams by listening and connecting. The implementation handles TLS, certificates,
// time-outs of handshakes and limits of connections; streams are already verified.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "common/reactor/stream.h"

namespace ringhold {

class BufferMemory;

class AcceptHandler {
 public:
  virtual ~AcceptHandler() = default;
  // A peer has connected and its handshake is complete. The callee sets a handler before it returns.
  virtual void on_accept(std::unique_ptr<Stream> stream) = 0;
};

struct ListenOptions {
  std::uint32_t connections_max = 0;
  std::uint32_t connections_per_address_max = 0;
  // Several loops listen on one port, and the kernel distributes connections over them.
  bool share_port = false;
  // False: clients are not asked for one, and have no role.
  bool asks_for_certificate = true;
  // Links from other servers that are accepted beyond the two limits.
  std::uint32_t extra_links = 0;
};

// Destroying it stops accepting; accepted streams are not affected.
class Listener {
 public:
  virtual ~Listener() = default;
  virtual const Address& address() const = 0;     // with the actual port if 0 was requested
  virtual std::uint32_t connections() const = 0;  // open ones that came through this listener
};

// Counters since the start, except buffered_bytes, which is the present value of the whole process.
struct NetworkFigures {
  std::uint64_t handshakes_full = 0;  // TLS, of incoming connections
  std::uint64_t handshakes_resumed = 0;
  std::uint64_t handshakes_failed = 0;
  std::uint64_t connections_rejected = 0;  // because of limits
  std::uint64_t evictions = 0;             // closed because of --buffer-memory
  std::uint64_t buffered_bytes = 0;

  // Adds the figures of another loop of the process.
  void add(const NetworkFigures& other) {
    handshakes_full += other.handshakes_full;
    handshakes_resumed += other.handshakes_resumed;
    handshakes_failed += other.handshakes_failed;
    connections_rejected += other.connections_rejected;
    evictions += other.evictions;
    buffered_bytes = other.buffered_bytes;
  }
};

class Network {
 public:
  virtual ~Network() = default;
  // Errors name the address: busy, not local, no permission.
  virtual Result<std::unique_ptr<Listener>> listen(const Address& address, const ListenOptions& options,
                                                   AcceptHandler& handler) = 0;
  // Returns at once; on_connected or on_closed follows, after limits::kConnectTimeout at the latest.
  virtual std::unique_ptr<Stream> connect(const Address& address, Protocol protocol,
                                          StreamHandler& handler) = 0;
  // The same without looking up the host of `address`, which the peer's certificate must still have.
  virtual std::unique_ptr<Stream> connect_at(const Address& address, const std::string& /*ip*/,
                                             Protocol protocol, StreamHandler& handler) {
    return connect(address, protocol, handler);
  }
  // The figures of this loop.
  virtual NetworkFigures figures() const { return {}; }
  // The account of the process's connections. Without use_memory(), it is this network's own.
  BufferMemory& memory();
  // Call it before anything else.
  void use_memory(std::shared_ptr<BufferMemory> memory) { memory_ = std::move(memory); }

 private:
  std::shared_ptr<BufferMemory> memory_;
};

}  // namespace ringhold
