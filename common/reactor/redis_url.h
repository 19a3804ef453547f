// Parses the URLs by which Redis clients name a server:
// - redis://[[USER:]PASSWORD@]HOST[:PORT][/DATABASE]
// - redis+sentinel://[[USER:]PASSWORD@]HOST[:PORT][,HOST[:PORT]...]/NAME[/DATABASE]
//
// "rediss" in place of "redis" means TLS. The first form may also begin with valkey:// or valkeys://. An
// error never quotes the URL, because in a malformed URL any part may be the password.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"
#include "common/reactor/address.h"

namespace ringhold {

struct RedisUrl {
  std::string text;  // The URL without its user and password.
  bool with_tls = false;
  std::vector<Address> addresses;         // One address, or the addresses of the sentinels.
  std::string sentinel_name;              // The master's name, or empty if there is no Sentinel.
  std::optional<std::uint32_t> database;  // The 3 in redis://HOST/3. It is less than UINT32_MAX.
  std::string user;
  std::optional<std::string> password;
  bool has_lone_password = false;  // True for redis://PASSWORD@HOST, which has no colon.
};

// The URL of a Redis, in either form. It must have a host. A missing port is 6379, or 26379 for a sentinel.
bool is_redis_url(std::string_view text);
Result<RedisUrl> parse_redis_url(std::string_view text);

// The URL of a Ringhold server, in the first form. A missing host or port is taken from `defaults`.
bool is_server_url(std::string_view text);
Result<RedisUrl> parse_server_url(std::string_view text, const Address& defaults);

}  // namespace ringhold
