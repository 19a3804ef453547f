// A Network that connects to a Redis of somebody else: in plaintext, or by TLS with an ordinary certificate.
// It cannot listen. No server links it.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/loop/loop.h"
#include "common/reactor/network.h"

namespace ringhold::transfer {

struct RedisTls {
  std::string ca_file;    // empty: the system's CAs
  std::string cert_file;  // empty, and the key too: no certificate is shown
  std::string key_file;
  // The hosts of the source's URL. The nodes of a cluster and sentinels tell IP addresses, which a
  // certificate may lack, so one for any of these names is good for each node.
  std::vector<std::string> names;
};

// `tls`: nullopt for plaintext. The server's certificate must name the host, or one of `names`. Its streams
// must be destroyed first.
Result<std::unique_ptr<Network>> make_redis_network(Loop& loop, const std::optional<RedisTls>& tls);

}  // namespace ringhold::transfer
