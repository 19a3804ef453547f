// Where the keys of caches are, by what their servers have reported. A cache with a backup file keeps its
// keys while it is down, and may come back with them at any address. So edits treat it like a durable shard.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cluster/control/servers.h"

namespace ringhold::control {

// Whether the cache has a backup file. True if this process has never heard the cache.
bool has_backup_file(const Servers& servers, const Shard& shard);
// Whether the shard's keys survive its processes, so that only CLUSTER FORGET may give them up.
inline bool keeps_keys_on_disk(const Servers& servers, const Shard& shard) {
  return shard.is_durable() || has_backup_file(servers, shard);
}

// Whether the server, which may be null, is up and has the keys of this cache.
bool holds_cache(const ServerFacts* server, const Shard& shard);
// Whether the cache's address has failed to answer, or leads to a server with the keys of another shard.
bool has_left_its_address(const Servers& servers, const Shard& shard);

// The names of the caches in `running` that are up, or were until a moment ago.
std::vector<std::string> caches_in(const Servers& servers, const Topology& running, MonoTime now);
// The names of the other caches, whose slots wait for their return. A cache without a backup file is given up
// if `next` does not list it.
std::vector<std::string> absent_caches_in(const Servers& servers, const Topology& running,
                                          const std::vector<ShardSpec>& next, MonoTime now);

// The caches that have left their addresses, and that have their keys at the addresses in `next`.
std::vector<ShardFounder> moved_caches(const Servers& servers, const Topology& running,
                                       const std::vector<ShardSpec>& next);
// Whether `next` only gives new addresses to caches with backup files that do not answer at their old ones.
bool only_follows_caches(const Servers& servers, const Topology& running, std::vector<ShardSpec> next);

// How a cluster is created from caches that have keys already: see found_topology_on_caches().
struct FoundingOnCaches {
  Address founder;
  std::vector<ShardFounder> caches;
};
// Nullopt if no listed cache brings anything, or if the keys of the listed servers do not belong together.
// Precondition: all listed servers have identified themselves.
std::optional<FoundingOnCaches> founding_on_caches(const Servers& servers,
                                                   const std::vector<ShardSpec>& specs);

}  // namespace ringhold::control
