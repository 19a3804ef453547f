// The command-line flags that a proxy has in addition to those of every server. They are used by
// ringhold-proxy, and by ringhold-dataserver with --proxy.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/cli/server_flags.h"
#include "proxy/proxy.h"

namespace ringhold {

struct ProxyFlags {
  std::optional<Address> one_redis;
  SentinelOptions sentinel;
  std::string sentinel_peers;  // The text of --sentinel-peers, which complete() parses into `sentinel`.
  std::string servers = "cluster/servers.json";
  std::uint32_t conns = 10;
  std::string stop_delay = "0s";
  std::string ordered_pipeline = std::to_string(limits::kOrderedPipelineDefault);
};

void declare(CommandLine& line, ProxyFlags& flags);
// The names of the options that declare() adds, for OptionUse rows. The first list holds the options that
// need --sentinel, and the second holds the rest.
inline constexpr std::string_view kSentinelFlagNames =
    "sentinel-name sentinel-master sentinel-replica sentinel-peers";
inline constexpr std::string_view kProxyFlagNames =
    "one-redis sentinel servers conns ordered-pipeline stop-delay";

// Checks combinations of flags, and reads --sentinel-peers. Errors are usage errors.
Result<void> complete(ProxyFlags& flags);

// Returns the options that follow from the flags alone, including the built-in pages. Precondition:
// complete() has succeeded.
ProxyOptions proxy_options_from(const ServerFlags& server, const ProxyFlags& flags);

// Returns an error if the certificate lacks the role `node`, which a proxy needs to connect to data servers.
Result<void> check_proxy_role(const TlsContext& context, const std::string& file);

}  // namespace ringhold
