// Traffic: clients as programs have them (tests/sim/traffic), and the judge of their progress. The whole load
// of the scenario `traffic`; in other scenarios, a calm stretch at the end of some seeds.
//
// Owned by the run, which calls each step from outside of all loops; a step may let time pass.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/everything/knobs.h"
#include "tests/sim/scenario/administrator.h"
#include "tests/sim/scenario/cluster.h"
#include "tests/sim/scenario/file_editor.h"
#include "tests/sim/scenario/plan.h"
#include "tests/sim/traffic/crowd.h"

namespace ringhold::sim {

// The limits that the scenario `traffic` shrinks.
std::vector<KnobRow> knobs_of_traffic(const Plan& plan);

class Traffic {
 public:
  Traffic(SimWorld& world, SimCluster& cluster, const FileEditor& editor, const Plan& plan, JobLedger& jobs);
  ~Traffic();
  Traffic(const Traffic&) = delete;
  Traffic& operator=(const Traffic&) = delete;

  // Writes keys that no client uses, so that moves and snapshots take many steps.
  void load_ballast();
  // Returns the process of the clients.
  SimProcess& start();
  // What clients send from `time` on meets no fault.
  void set_calm_from(MonoTime time) { referee_.set_calm_from(time); }
  // Clients get their last replies, and go.
  void stop();
  std::string describe() const;

 private:
  void add_administrators();
  void watch();
  void check_receipts();
  // That of the first proxy, or null.
  TopologyPtr topology_now() const;
  Address leader_of(const std::string& key, Database database) const;

  SimWorld& world_;
  SimCluster& cluster_;
  const Plan& plan_;
  SimProcess& process_;
  CommitClock clock_;
  Referee referee_;
  Stage stage_;
  std::unique_ptr<Crowd> crowd_;
  std::string crowd_text_;
  SimLoop* administration_ = nullptr;
  std::vector<std::unique_ptr<Administrator>> administrators_;
  std::uint64_t epoch_ = 0;                     // the highest so far
  std::map<std::string, std::uint64_t> terms_;  // the same, by shard
};

}  // namespace ringhold::sim
