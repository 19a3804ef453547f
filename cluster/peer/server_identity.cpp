#include "cluster/peer/server_identity.h"

#include <fmt/format.h>

namespace ringhold {

namespace {

Error another_server(std::string_view which) {
  return Error{fmt::format("another server answers there, which {}: check DNS and --advertise", which)};
}

}  // namespace

std::optional<Address> advertised_address(const WelcomeMessage& server) {
  // A cache of an older release reports no address, but it names itself as the leader.
  const bool is_older_cache = server.address.empty() && server.leadership.term == 0;
  const Result<Address> address = parse_address(is_older_cache ? server.leadership.leader : server.address);
  return address.ok() ? std::optional(*address) : std::nullopt;
}

Result<void> check_server(const Address& wanted, const WelcomeMessage& server, const Topology* topology) {
  if (const std::optional<Address> advertised = advertised_address(server)) {
    if (*advertised == wanted) return {};
    return another_server("advertises " + advertised->text());
  }
  // Every release sends the address that it advertises if that has a host name.
  if (wanted.is_named()) return another_server("advertises an IP address");
  // The right server with the wrong data reports no shard, once it has the topology that lists it. So a
  // different shard means a different server.
  if (topology == nullptr || topology->version != server.version || server.leadership.shard.is_none())
    return {};
  const Shard* listed = topology->find_shard_at(wanted);
  if (listed == nullptr || listed->id == server.leadership.shard) return {};
  return another_server(fmt::format("is not a replica of shard '{}'", listed->name));
}

bool may_be_alias(const Address& wanted, const WelcomeMessage& server) {
  const std::optional<Address> advertised = advertised_address(server);
  if (!advertised || !advertised->is_named() || !wanted.is_named()) return true;
  const std::string one = wanted.host + '.';
  const std::string other = advertised->host + '.';
  return one.starts_with(other) || other.starts_with(one);
}

}  // namespace ringhold
