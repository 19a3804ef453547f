// Dialer: connects a socket to the first address of a host that answers. Unlike TcpConnect alone, it also
// goes on from an address that is silent, such as an IPv6 address without a route.
//
// `done` is called once, never during the constructor, and not after the destruction; it may destroy the
// Dialer. The callee owns the socket.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "common/net/resolver.h"
#include "common/net/tcp_connect.h"

namespace ringhold::transfer {

class Dialer {
 public:
  Dialer(Resolver& resolver, Address address, TcpConnect::Done done);
  ~Dialer();
  Dialer(const Dialer&) = delete;
  Dialer& operator=(const Dialer&) = delete;

 private:
  void on_resolved(const Result<Resolver::Addresses>& found);
  void try_next();
  void on_attempt(Result<uv_tcp_t*> connected);
  void report(Result<uv_tcp_t*> outcome);

  Resolver& resolver_;
  Address address_;
  TcpConnect::Done done_;
  Resolver::Question question_;
  std::vector<std::string> hosts_;  // numeric
  std::size_t next_ = 0;
  TcpConnect* attempt_ = nullptr;
  std::unique_ptr<Timer> timer_;
};

// Whether `host` is an IPv4 or IPv6 address.
bool is_numeric_host(const std::string& host);

}  // namespace ringhold::transfer
