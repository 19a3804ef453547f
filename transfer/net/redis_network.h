// A Network that connects to an external Redis, in plaintext or by TLS with an ordinary certificate. It
// cannot listen. No Ringhold server links this code.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/loop/loop.h"
#include "common/reactor/network.h"

namespace ringhold::transfer {

struct RedisTls {
  std::string ca_file;    // If empty, the system's CAs are used.
  std::string cert_file;  // If this and `key_file` are empty, no client certificate is presented.
  std::string key_file;
  // The host names in the source's URL. A certificate for any of these names is accepted for every node. This
  // is needed because cluster nodes and sentinels announce IP addresses, which a certificate may not list.
  std::vector<std::string> names;
};

// Creates the network. Pass nullopt as `tls` for plaintext. With TLS, the server's certificate must name the
// host or one of `tls->names`. All streams must be destroyed before the network.
Result<std::unique_ptr<Network>> make_redis_network(Loop& loop, const std::optional<RedisTls>& tls);

}  // namespace ringhold::transfer
