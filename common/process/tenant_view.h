// TenantView: filters what INFO, CLIENT LIST and similar commands show to a client in a cluster with tenants.
// A tenant's view starts empty, so a new statistic stays hidden from tenants until it is added here.
#pragma once

#include <string>

#include "common/process/server_commands.h"

namespace ringhold {

class TenantView {
 public:
  explicit TenantView(const ServerCommandContext& context);

  // The result is valid as long as this object and the context exist.
  ProcessSnapshot process() const;

 private:
  void add_keys(const Tenant& tenant);

  const ProcessSnapshot& unfiltered_;
  const ClientState& client_;
  ProcessFacts facts_;
  WorkerSnapshot workers_;
  StoreFigures store_;
  ClusterFigures cluster_;
  TenantMeter::Stats tenant_stats_;
};

// Returns the value that CONFIG GET shows to a tenant.
std::string parameter_for(const Tenant& tenant, const ConfigPair& parameter);

}  // namespace ringhold
