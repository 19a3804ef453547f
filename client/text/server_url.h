// A server's URL as redis-cli takes it: rediss://[[USER:]PASSWORD@][HOST][:PORT][/DATABASE]
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/result.h"
#include "common/reactor/address.h"

namespace ringhold::client {

// The parts of a server's URL. Every part may be missing.
struct ServerUrl {
  std::string user;
  std::optional<std::string> password;
  std::string host;  // An IPv6 address has no brackets here.
  std::optional<std::uint16_t> port;
  std::optional<std::uint32_t> database;

  Address address_or(const Address& usual) const {
    return {host.empty() ? usual.host : host, port.value_or(usual.port)};
  }
};

// Returns true if `text` begins with redis://, rediss://, valkey:// or valkeys://. The client uses TLS for
// all of them.
bool is_server_url(std::string_view text);
// Parses a server's URL. An error never quotes the URL, because in a malformed URL any part may be the
// password.
Result<ServerUrl> parse_server_url(std::string_view text);

}  // namespace ringhold::client
