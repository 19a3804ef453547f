#include "proxy/proxy_flags.h"

#include <fmt/format.h>

#include <optional>

#include "cluster/topology/server_address.h"
#include "common/base/text.h"
#include "common/loop/system_rng.h"
#include "common/process/run_id.h"
#include "common/tls/certificate_files.h"
#include "proxy/dashboard.h"

namespace ringhold {
namespace {

Result<void> check_sentinel(const ProxyFlags& flags) {
  const SentinelOptions& sentinel = flags.sentinel;
  if (!sentinel.addr && (sentinel.master || sentinel.replica || !flags.sentinel_peers.empty() ||
                         sentinel.name != SentinelOptions().name))
    return Error{"the flags that begin with --sentinel- need --sentinel HOST:PORT"};
  if (sentinel.addr && !flags.one_redis)
    return Error{"--sentinel needs --one-redis HOST:PORT, which it names as the master"};
  if (sentinel.name.find_first_of(" \t\r\n,") != std::string::npos)
    return Error{"--sentinel-name must be one word, without commas"};
  return {};
}

std::optional<std::uint32_t> parse_ordered_pipeline(std::string_view text) {
  const std::optional<std::uint64_t> count = text == "all" ? UINT32_MAX : parse_uint64(text);
  return count && *count >= 1 && *count <= UINT32_MAX ? std::optional(static_cast<std::uint32_t>(*count))
                                                      : std::nullopt;
}

Result<void> read_sentinel_peers(ProxyFlags& flags) {
  if (flags.sentinel_peers.empty()) return {};
  for (const std::string_view text : split_at(flags.sentinel_peers, ',')) {
    const Result<Address> peer = parse_server_address(text);
    if (!peer) return Error{"--sentinel-peers: " + peer.error().message};
    flags.sentinel.peers.push_back(*peer);
  }
  return {};
}

}  // namespace

void declare(CommandLine& line, ProxyFlags& flags) {
  line.address("one-redis", flags.one_redis,
               "HOST:PORT of a second address that behaves like a single Redis server");
  line.address("sentinel", flags.sentinel.addr,
               "HOST:PORT of an address that answers as Redis Sentinel; needs --one-redis");
  line.text("sentinel-name", flags.sentinel.name, "The master's name that clients of --sentinel ask for");
  line.address("sentinel-master", flags.sentinel.master,
               "HOST:PORT that --sentinel names as master (default: that of --one-redis)");
  line.address("sentinel-replica", flags.sentinel.replica,
               "HOST:PORT to listen on as that master's replica (default: --sentinel's port + 10)");
  line.text("sentinel-peers", flags.sentinel_peers,
            "HOST:PORT,... that --sentinel names as the other sentinels (default: its port + 20 and + 30)",
            IfEmpty::kWarn);
  line.text("servers", flags.servers, "The file that lists the data servers; it is reloaded when it changes");
  line.number("conns", flags.conns, {1, 1000}, "Connections to each data server, shared by the threads");
  line.text("ordered-pipeline", flags.ordered_pipeline,
            "Up to how many unanswered commands of a connection take effect in their order on all shards, or "
            "`all`");
  line.text("stop-delay", flags.stop_delay,
            "How long to keep serving after SIGTERM. The proxy reports that it is not ready, so that a load "
            "balancer can move clients away");
}

Result<void> complete(ProxyFlags& flags) {
  if (Result<void> good = check_sentinel(flags); !good) return good;
  if (Result<void> read = read_sentinel_peers(flags); !read) return read;
  if (!parse_ordered_pipeline(flags.ordered_pipeline))
    return Error{
        fmt::format("--ordered-pipeline {}: expected a number from 1 on, or `all`", flags.ordered_pipeline)};
  if (const auto delay = parse_duration(flags.stop_delay); !delay)
    return Error{fmt::format("--stop-delay {}: {}", flags.stop_delay, delay.error().message)};
  return {};
}

ProxyOptions proxy_options_from(const ServerFlags& server, const ProxyFlags& flags) {
  ProxyOptions options;
  options.addr = server.addr;
  options.advertise = server.advertise;
  options.one_redis = flags.one_redis;
  options.sentinel = flags.sentinel;
  options.health_addr = server.health_addr;
  options.stop_delay = *parse_duration(flags.stop_delay);
  options.servers_file = flags.servers;
  options.conns = flags.conns;
  options.ordered_pipeline =
      parse_ordered_pipeline(flags.ordered_pipeline).value_or(options.ordered_pipeline);
  options.deadline = server.deadline;
  options.connections_per_address_max = server.connections_per_address_max;
  SystemRng rng;
  options.first_client_id = draw_first_client_id(rng);
  options.acl_file = server.acl_file;
  options.keeps_events = true;
  options.pages = {.dashboard_file = dashboard_file, .manual_file = manual_file};
  return options;
}

Result<void> check_proxy_role(const TlsContext& context, const std::string& file) {
  if (context.role() == Role::kNode) return {};
  return Error{
      fmt::format("the certificate in {} has the role {}; a proxy needs one with the role node (OU=node), "
                  "such as the server.crt that {} creates",
                  file, role_name(context.role()), make_certs_command())};
}

}  // namespace ringhold
