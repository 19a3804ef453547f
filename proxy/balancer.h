// Balancer: answers CLUSTER BALANCE. It runs a WeightSearch, which tries one set of weights in each
// event-loop turn, and does not change the cluster.
//
// Control owns it, and it runs on the control loop.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cluster/admin/balance.h"
#include "common/base/guard.h"
#include "proxy/file_edits.h"

namespace ringhold {

class Balancer {
 public:
  // The arguments must outlive this object.
  Balancer(Scheduler& scheduler, const control::Reconciler& reconciler, const TopologyHolder& topology);

  // Starts a search. `text` is the content of a servers.json, or empty to use the running configuration.
  // `shards` holds the shards' reports for the current topology. `done` is called exactly once, possibly
  // before this function returns. While a search runs, further requests get TRYAGAIN.
  void start(const std::string& text, std::vector<ShardStatus> shards, FileEdits::Done done);

 private:
  Result<ServersFile> file_to_balance(const std::string& text) const;
  Result<MemoryForecast> forecast(const ServersFile& file) const;
  void step();

  Scheduler& scheduler_;
  const control::Reconciler& reconciler_;
  const TopologyHolder& topology_;
  // The following fields are the state of the running search.
  TopologyPtr topology_at_start_;
  std::vector<ShardStatus> shard_reports_;
  std::optional<WeightSearch> search_;
  FileEdits::Done done_;
  Guard guard_;
};

}  // namespace ringhold
