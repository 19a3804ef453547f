// How tenants appear in CLUSTER STATUS and in the metrics.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "cluster/topology/topology.h"
#include "common/base/metrics_writer.h"
#include "common/process/user_directory.h"

namespace ringhold {

struct ShardStatus;

struct TenantStatus {
  // The status of one of the tenant's databases.
  struct Keys {
    int database = 0;  // The database number as the tenant sees it.
    std::string shard;
    std::optional<DatabaseFigures> stats;  // Nullopt if the shard does not answer.
  };
  // Returns true if writes to the database are refused. A database that can evict keys is meant to stay at
  // its quota, so it does not count as full.
  bool is_full(const Keys& keys) const;

  Tenant tenant;
  TenantMeter::Stats use;  // The tenant's clients and commands at this process.
  std::vector<Keys> databases;
};

// Returns the status of each tenant. `topology` may be null.
std::vector<TenantStatus> tenant_statuses(const UserDirectory& users, const Topology* topology,
                                          const std::vector<ShardStatus>& shards, MonoTime now);

// For a client that has not logged in, replaces each tenant's name by '#' and the internal number of its database 0.
void hide_tenant_names(std::vector<TenantStatus>& tenants);

// The first function writes the tenants' clients and commands at this process. The second writes their keys
// and memory in the whole cluster. Neither writes anything if there are no tenants.
void write_tenant_use_metrics(MetricsWriter& out, std::span<const TenantStatus> tenants);
void write_tenant_key_metrics(MetricsWriter& out, std::span<const TenantStatus> tenants);

}  // namespace ringhold
