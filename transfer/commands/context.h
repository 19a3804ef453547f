// Context: what each command works with, within its task.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "transfer/archive/archive_source.h"
#include "transfer/cluster/cluster.h"
#include "transfer/commands/program.h"
#include "transfer/load/job_choice.h"

namespace ringhold::transfer {

struct Context {
  Result<std::unique_ptr<ObjectStore>> open_store(const std::string& location) const {
    return surroundings.open_store(tasks, location);
  }
  // The cut that the request names.
  CutRequest cut() const {
    CutRequest cut{.to = request.to, .is_partial = request.partial, .cluster = request.cluster_id};
    cut.databases = request.load.selection.sources();
    // Only the source knows which tenant has which.
    if (request.load.selection.takes_all()) cut.databases.add(DatabaseSet::for_tenants());
    if (!request.load.selection.source_tenant().empty()) cut.databases = DatabaseSet::for_tenants();
    return cut;
  }
  JobChoice job() const { return {request.job, request.places, request.load.selection}; }

  Tasks& tasks;
  Cluster& cluster;
  Progress& progress;
  const Request& request;
  const Surroundings& surroundings;
  std::function<bool()> is_stopping;
};

}  // namespace ringhold::transfer
