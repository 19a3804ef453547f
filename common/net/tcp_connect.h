// TcpConnect: connects a socket to HOST:PORT. It resolves the name, and tries its addresses in their order.
// If one refuses or stays silent, it tries the next; the first that answers wins (RFC 8305).
//
// It frees itself when it is done or cancelled. `done` is called once, on the loop, never during start(), and
// not after cancel(). The callee owns the connected socket. The caller limits the time.
#pragma once

#include <uv.h>

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "common/base/result.h"
#include "common/net/resolver.h"
#include "common/reactor/address.h"

namespace ringhold::limits {

// The next address of a name is tried after this time, while the earlier ones may still answer. RFC 8305
// recommends this value; several attempts fit into kConnectTimeout.
inline constexpr auto kConnectAttemptDelay = std::chrono::milliseconds(250);

}  // namespace ringhold::limits

namespace ringhold {

class TcpConnect {
 public:
  using Done = std::function<void(Result<uv_tcp_t*>)>;

  static TcpConnect* start(Resolver& resolver, const Address& address, Done done);
  void cancel();
  TcpConnect(const TcpConnect&) = delete;
  TcpConnect& operator=(const TcpConnect&) = delete;

 private:
  struct Attempt;

  TcpConnect(Loop& loop, Address address, Done done);
  ~TcpConnect();

  void resolve(Resolver& resolver);
  void on_resolved(const Result<Resolver::Addresses>& found);
  void try_next();
  void on_connected(Attempt& attempt, int status);
  void give_up(const std::string& why);

  Loop& loop_;
  Address address_;
  Done done_;  // empty once cancelled
  Resolver::Question question_;
  Resolver::Addresses candidates_;
  std::size_t next_ = 0;
  std::vector<Attempt*> attempts_;  // libuv owns each until its callback
  std::unique_ptr<Timer> delay_;    // only for a name with several addresses
  int last_error_ = 0;
  bool has_given_up_ = false;
};

// Closes `socket`, which was created by new, and frees it when libuv has closed it.
void close_and_free(uv_tcp_t* socket);

// The numeric address; IPv4 addresses mapped into IPv6 are returned as IPv4.
Address address_of(const sockaddr_storage& socket_address);

}  // namespace ringhold
