#include "cluster/control/caches.h"

#include <algorithm>
#include <set>

#include "common/base/bug.h"
#include "common/base/limits.h"

namespace ringhold::control {

namespace {

// Returns the cache report from the server's current connection, or null if there is none. `server` may be
// null.
const CacheFigures* cache_report_of(const ServerFacts* server) {
  return server != nullptr && server->is_up && server->holds && server->holds->cache ? &*server->holds->cache
                                                                                     : nullptr;
}

bool holds_other_cache(const ServerFacts* server, const Shard& shard) {
  const CacheFigures* cache = cache_report_of(server);
  return cache != nullptr && !cache->shard.is_none() && cache->shard != shard.id;
}

bool is_cache_present(const ServerFacts* server, MonoTime now) {
  return server != nullptr && (server->is_up || now - server->down_since < limits::kTakeoverAfter);
}

// Returns the id of the cluster in which the backup files of the caches in `specs` were written. A cache that
// has keys takes precedence.
Id128 cluster_of_backups(const Servers& servers, const std::vector<ShardSpec>& specs) {
  Id128 cluster;
  for (const ShardSpec& spec : specs) {
    const ServerFacts* server = find(servers, spec.replicas.front());
    const CacheFigures* cache = cache_report_of(server);
    if (cache == nullptr) continue;
    if (server->holds->keys > 0) return cache->shard.is_none() ? Id128{} : cache->cluster;
    if (cluster.is_none() && !cache->shard.is_none()) cluster = cache->cluster;
  }
  return cluster;
}

// If exactly one cache in `specs` is serving clients as a standalone server, returns that cache. It counts
// even while it is empty, because it may receive keys at any moment.
std::vector<ShardFounder> cache_that_serves_alone(const Servers& servers,
                                                  const std::vector<ShardSpec>& specs) {
  std::vector<ShardFounder> caches;
  for (const ShardSpec& spec : specs) {
    const CacheFigures* cache = cache_report_of(find(servers, spec.replicas.front()));
    if (cache != nullptr && cache->serves_alone) caches.push_back({spec.name, {}, {}});
  }
  if (caches.size() > 1 || specs.size() == 1) caches.clear();
  return caches;
}

}  // namespace

bool has_backup_file(const Servers& servers, const Shard& shard) {
  const ServerFacts* server = find(servers, shard.replicas.front());
  return server == nullptr || !server->held || (server->held->cache && server->held->cache->has_backup_file);
}

bool holds_cache(const ServerFacts* server, const Shard& shard) {
  const CacheFigures* cache = cache_report_of(server);
  return cache != nullptr && cache->shard == shard.id;
}

bool has_left_its_address(const Servers& servers, const Shard& shard) {
  const ServerFacts* server = find(servers, shard.replicas.front());
  return server != nullptr && (server->is_up ? holds_other_cache(server, shard) : server->was_tried);
}

std::vector<std::string> caches_in(const Servers& servers, const Topology& running, MonoTime now) {
  std::vector<std::string> caches;
  for (const Shard& shard : running.shards) {
    const ServerFacts* server = find(servers, shard.replicas.front());
    if (!shard.is_durable() && is_cache_present(server, now) && server->is_cache())
      caches.push_back(shard.name);
  }
  return caches;
}

std::vector<std::string> absent_caches_in(const Servers& servers, const Topology& running, MonoTime now) {
  std::vector<std::string> caches;
  for (const Shard& shard : running.shards) {
    if (shard.is_durable() || is_cache_present(find(servers, shard.replicas.front()), now)) continue;
    if (!broken("absent-cache-given-up")) caches.push_back(shard.name);
  }
  return caches;
}

std::vector<ShardFounder> moved_caches(const Servers& servers, const Topology& running,
                                       const std::vector<ShardSpec>& next) {
  std::vector<ShardFounder> moved;
  for (const ShardSpec& spec : next) {
    const Shard* shard = running.find_shard(spec.name);
    if (shard != nullptr && !shard->is_durable() && has_left_its_address(servers, *shard) &&
        holds_cache(find(servers, spec.replicas.front()), *shard))
      moved.push_back({spec.name, shard->id, {}});
  }
  return moved;
}

bool only_readdresses_caches(const Servers& servers, const Topology& running, std::vector<ShardSpec> next) {
  for (ShardSpec& spec : next) {
    const Shard* shard = running.find_shard(spec.name);
    if (shard == nullptr || shard->is_durable() || !has_backup_file(servers, *shard)) continue;
    if (!holds_cache(find(servers, shard->replicas.front()), *shard)) spec.replicas = shard->replicas;
  }
  return describe_difference(running.specs(), next).empty();
}

std::optional<FoundingOnCaches> founding_on_caches(const Servers& servers,
                                                   const std::vector<ShardSpec>& specs) {
  if (!are_all_up(servers) || broken("founding-ignores-keys")) return std::nullopt;
  const Id128 cluster = cluster_of_backups(servers, specs);
  // The choice of the server that creates the cluster must not depend on the number of keys. That number
  // changes, so two proxies could choose different servers and create two clusters.
  FoundingOnCaches founding{specs.front().replicas.front(), {}};
  TopologyVersion newest;
  std::set<Id128> shards;
  const auto has_keys = [&servers](const Address& address) { return find(servers, address)->has_keys(); };
  for (const ShardSpec& spec : specs) {
    const Address& address = spec.replicas.front();
    const ServerFacts* server = find(servers, address);
    const CacheFigures* cache = cache_report_of(server);
    if (cache != nullptr && !cache->shard.is_none() && cache->cluster == cluster &&
        shards.insert(cache->shard).second) {
      founding.caches.push_back({spec.name, cache->shard, {}});
      if (cache->version <= newest) continue;
      newest = cache->version;
      founding.founder = address;
    } else if (std::any_of(spec.replicas.begin(), spec.replicas.end(), has_keys)) {
      if (cache == nullptr || !cluster.is_none() || !founding.caches.empty()) return std::nullopt;
      founding.caches.push_back({spec.name, {}, {}});
    }
  }
  if (founding.caches.empty()) founding.caches = cache_that_serves_alone(servers, specs);
  // Only a cache that runs this release is known to understand a request to create a cluster from existing
  // keys.
  if (founding.caches.empty() || cache_report_of(find(servers, founding.founder)) == nullptr)
    return std::nullopt;
  return founding;
}

}  // namespace ringhold::control
