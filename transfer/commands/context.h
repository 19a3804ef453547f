// Context: the objects that every command uses while it runs in its task.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "common/base/text.h"
#include "transfer/archive/archive_source.h"
#include "transfer/cluster/cluster.h"
#include "transfer/commands/program.h"
#include "transfer/load/job_choice.h"

namespace ringhold::transfer {

inline bool is_yes(std::string_view answer) {
  return equals_ignore_case(answer, "y") || equals_ignore_case(answer, "yes");
}

struct Context {
  Result<std::unique_ptr<ObjectStore>> open_store(const std::string& location) const {
    return surroundings.open_store(tasks, location);
  }
  // Returns the point in time and the databases that the request asks for.
  CutRequest cut() const {
    CutRequest cut{.to = request.to, .is_partial = request.partial, .cluster = request.cluster_id};
    cut.databases = request.load.selection.sources();
    // Request all tenant databases, because only the archive knows which databases belong to which tenant.
    if (request.load.selection.takes_all()) cut.databases.add(DatabaseSet::for_tenants());
    if (!request.load.selection.source_tenant().empty()) cut.databases = DatabaseSet::for_tenants();
    return cut;
  }
  // Asks the user a yes-or-no question. Returns false if there is no user to ask.
  bool agrees(std::string_view question) const {
    const std::optional<std::string> answer =
        surroundings.ask ? surroundings.ask(std::string(question) + " [y/N] ") : std::nullopt;
    return answer && is_yes(*answer);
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
