// The tenants in CLUSTER STATUS and in the metrics.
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
  struct Keys {
    int database = 0;  // as the tenant numbers it
    std::string shard;
    std::optional<DatabaseFigures> figures;  // nullopt: the shard does not answer
  };
  // Whether writes to that database are refused. One that can evict is meant to stay at its quota.
  bool is_full(const Keys& keys) const;

  Tenant tenant;
  TenantMeter::Stats use;  // at this process
  std::vector<Keys> databases;
};

// `topology` may be null.
std::vector<TenantStatus> tenant_statuses(const UserDirectory& users, const Topology* topology,
                                          const std::vector<ShardStatus>& shards, MonoTime now);

// Clients and commands at this process; keys and memory in the cluster. Both write nothing without tenants.
void write_tenant_use_metrics(MetricsWriter& out, std::span<const TenantStatus> tenants);
void write_tenant_key_metrics(MetricsWriter& out, std::span<const TenantStatus> tenants);

}  // namespace ringhold
