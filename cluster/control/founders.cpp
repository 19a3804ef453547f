#include "cluster/control/founders.h"

#include <fmt/format.h>

#include <algorithm>

#include "cluster/control/part.h"
#include "common/base/bug.h"
#include "common/base/limits.h"
#include "common/base/linear_search.h"

namespace ringhold::control {

namespace {

// Why a cache that has keys cannot be added for the shard `spec`; empty if it can.
std::string why_cache_stays_outside(const ServerFacts& server, const Address& address, const ShardSpec& spec,
                                    const Topology& running) {
  const Shard* own = server.holds->cache ? running.find_shard(server.holds->cache->shard) : nullptr;
  if (running.find_shard_at(address) != nullptr || (own != nullptr && own->name == spec.name)) return {};
  if (own != nullptr) {
    return fmt::format(
        "{0} has the keys of shard '{1}': list it as {{\"name\": \"{1}\", \"replicas\": [\"{0}\"]}}; or "
        "start "
        "it without its backup file",
        address.text(), own->name);
  }
  return fmt::format("{} {}", address.text(), kCacheHasOutsideKeys);
}

}  // namespace

const Address& founder_of(const Servers& servers, const ShardSpec& spec) {
  const Address* founder = &spec.replicas.front();
  int best = 0;
  for (const Address& address : spec.replicas) {
    const ServerFacts* server = find(servers, address);
    int rank = 1;  // it is empty, or has not said yet
    if (server != nullptr && server->holds && !server->holds->shard.is_none()) {
      const Address* leader = leader_of(servers, server->holds->shard);
      // It was removed from another shard, and still has its data.
      if (leader != nullptr && !contains(spec.replicas, *leader)) continue;
      rank = leader != nullptr && *leader == address ? 3 : 2;
    }
    if (rank <= best) continue;
    best = rank;
    founder = &address;
  }
  return *founder;
}

bool is_heard(const Servers& servers, const ShardSpec& spec, MonoTime now) {
  return std::all_of(spec.replicas.begin(), spec.replicas.end(), [&](const Address& address) {
    const ServerFacts* server = find(servers, address);
    if (server == nullptr) return false;
    return server->is_up ? server->has_introduced_itself()
                         : now - server->down_since >= limits::kRecallPatience;
  });
}

std::vector<ShardFounder> founders_of(const Servers& servers, const std::vector<ShardSpec>& specs,
                                      MonoTime now) {
  std::vector<ShardFounder> founders;
  for (const ShardSpec& spec : specs) {
    if (!is_heard(servers, spec, now)) continue;
    const ServerFacts* server = find(servers, founder_of(servers, spec));
    if (server->holds && !server->holds->replica.is_none())
      founders.push_back({spec.name, server->holds->shard, server->holds->replica});
  }
  return founders;
}

std::string mixed_shards_in(const Servers& servers, const std::vector<ShardSpec>& specs) {
  for (const ShardSpec& spec : specs) {
    const Address& founder = founder_of(servers, spec);
    for (const Address& address : spec.replicas) {
      const Id128& shard = find(servers, address)->holds->shard;
      if (shard.is_none() || shard == find(servers, founder)->holds->shard) continue;
      return fmt::format(
          "{} and {} are listed for shard '{}', but hold the data of different shards; remove one from "
          "servers.json, or move its data directory away and restart it",
          founder.text(), address.text(), spec.name);
    }
  }
  return {};
}

std::string outside_keys_in(const Servers& servers, const std::vector<ShardSpec>& specs,
                            const Topology* running) {
  if (running == nullptr && specs.size() == 1) return {};
  const bool removes_authority =
      running != nullptr && std::none_of(specs.begin(), specs.end(), [running](const ShardSpec& spec) {
        return spec.name == running->authority;
      });
  for (const ShardSpec& spec : specs) {
    for (const Address& address : spec.replicas) {
      const ServerFacts* server = find(servers, address);
      if (server == nullptr || !server->has_keys()) continue;
      if (server->is_cache() && broken("founding-ignores-keys")) continue;
      if (running == nullptr) {
        return fmt::format("{} has keys already: list shard '{}' alone first, and then add the others",
                           address.text(), spec.name);
      }
      if (server->is_cache()) {
        if (std::string why = why_cache_stays_outside(*server, address, spec, *running); !why.empty())
          return why;
        continue;
      }
      const Shard* shard = running->find_shard(server->holds->shard);
      const bool is_new = shard == nullptr && running->find_shard_at(address) == nullptr;
      // It was listed while it was down. As the authority, it could commit no edit.
      const bool stays_outside = shard != nullptr && running->units_of(shard).none();
      if (is_new || (stays_outside && removes_authority)) {
        return fmt::format(
            "{} has keys from outside this cluster: start it with an empty data directory; or, to keep them, "
            "remove it from servers.json",
            address.text());
      }
    }
  }
  return {};
}

}  // namespace ringhold::control
