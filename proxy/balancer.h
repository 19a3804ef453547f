// Balancer: answers CLUSTER BALANCE. It runs a WeightSearch, one step per loop turn, and changes nothing.
//
// Owned by Control, on its loop.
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
  // The references outlive it.
  Balancer(Scheduler& scheduler, const control::Reconciler& reconciler, const TopologyHolder& topology);

  // `text` is a servers.json, or empty for the running list. `shards` are the reports for the current
  // topology. `done` is called once, perhaps at once. While a search runs, others get TRYAGAIN.
  void start(const std::string& text, std::vector<ShardStatus> shards, FileEdits::Done done);

 private:
  Result<ServersFile> file_to_balance(const std::string& text) const;
  Result<MemoryForecast> forecast(const ServersFile& file) const;
  void step();

  Scheduler& scheduler_;
  const control::Reconciler& reconciler_;
  const TopologyHolder& topology_;
  // Of the search that runs.
  TopologyPtr basis_;
  std::vector<ShardStatus> shards_;
  std::optional<WeightSearch> search_;
  FileEdits::Done done_;
  Guard guard_;
};

}  // namespace ringhold
