// Several people change one cluster, each through another proxy (Plan::team). They add, remove and weigh
// shards, and every weight is used once, so one that comes back shows that an edit was undone.
//
//   kOwnFiles   each edits the file of one proxy, often in an editor that was opened long ago
//   kRevisions  numbered files reach the proxies late, in any order, and while they are down
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/scenario/cluster.h"

namespace ringhold::sim {

// The file as an operator saves it who has just looked at that proxy.
std::string file_after_looking(const SimProxy& proxy, std::vector<ShardSpec> specs);

class Team {
 public:
  // `first`: the shards of the first file.
  Team(SimWorld& world, SimCluster& cluster, const Plan& plan, const std::vector<ShardSpec>& first);

  void start();
  // Precondition: all proxies run, and no fault is left. Makes a last edit, and returns what it wants.
  std::vector<ShardSpec> finish();
  const std::vector<std::string>& history() const { return history_; }  // for messages

 private:
  void edit_later();
  void edit_own_file(std::size_t person);
  void stand_in();
  void take_back(std::vector<ShardSpec> saved, std::vector<ShardSpec> shown);
  void publish_revision();
  void deliver(SimProxy& proxy, const ServersFile& file, std::int64_t within_ms);
  // Changes one shard, and says how.
  std::string change(std::vector<ShardSpec>& specs);
  void watch();
  void check_revision(const Topology& topology);
  void check_nothing_is_undone(const Topology& topology);

  SimWorld& world_;
  SimCluster& cluster_;
  const Plan& plan_;
  SimRng rng_;
  std::vector<ShardSpec> all_;                       // the spare ones, too
  std::vector<std::optional<ServersFile>> editors_;  // what each person has open
  std::vector<std::vector<ShardSpec>> revisions_;    // by number; 0 is the first file
  std::uint32_t last_weight_ = 1;
  std::map<std::string, int> removals_;                         // by shard: asked for, and not seen yet
  std::set<std::pair<std::string, std::uint32_t>> former_;      // shards' weights that were replaced
  std::set<std::pair<std::string, std::uint32_t>> may_return_;  // ... and may come back once: see take_back
  TopologyPtr newest_;
  MonoTime all_are_back_at_{};
  bool is_over_ = false;
  std::vector<std::string> history_;
};

}  // namespace ringhold::sim
