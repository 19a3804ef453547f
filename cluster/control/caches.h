// Determines where the keys of cache shards are, from the reports of their servers. A cache that does not answer
// may still have its keys: in its backup file, or in the memory of a process that is paused or cut off. So edits
// of the topology treat a cache like a durable shard, and only CLUSTER FORGET gives up its keys.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cluster/control/servers.h"

namespace ringhold::control {

// Returns true if the cache has a backup file, or if this process has never heard from the cache.
bool has_backup_file(const Servers& servers, const Shard& shard);

// Returns true if the server is up and holds the keys of the cache `shard`. `server` may be null.
bool holds_cache(const ServerFacts* server, const Shard& shard);
// Returns true if the cache's address does not answer, or leads to a server with the keys of another shard.
bool has_left_its_address(const Servers& servers, const Shard& shard);

// Returns the names of the caches in `running` that are up, or were up until a moment ago.
std::vector<std::string> caches_in(const Servers& servers, const Topology& running, MonoTime now);
// Returns the names of the caches that are down, and whose slots cannot be reassigned until they return.
std::vector<std::string> absent_caches_in(const Servers& servers, const Topology& running, MonoTime now);

// Returns the caches that have left their old addresses, and whose keys are now at the addresses in `next`.
std::vector<ShardFounder> moved_caches(const Servers& servers, const Topology& running,
                                       const std::vector<ShardSpec>& next);
// Returns true if the only changes in `next` are new addresses for caches that have backup files and do not
// answer at their old addresses.
bool only_readdresses_caches(const Servers& servers, const Topology& running, std::vector<ShardSpec> next);

// Describes how to create a cluster from caches that already have keys. See found_topology_on_caches().
struct FoundingOnCaches {
  // The server that creates the cluster's first topology.
  Address founder;
  std::vector<ShardFounder> caches;
};
// Returns nullopt if no cache in `specs` has any keys or state to preserve, or if the keys of the servers in
// `specs` do not belong together. Precondition: all those servers have identified themselves.
std::optional<FoundingOnCaches> founding_on_caches(const Servers& servers,
                                                   const std::vector<ShardSpec>& specs);

}  // namespace ringhold::control
