// The clients that only the scenario `applications` has (Plan::has_applications), in one process of their
// own. Owned by the run, which calls each step from outside of all loops; a step may let time pass.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/load/radio.h"
#include "tests/sim/load/tenants.h"
#include "tests/sim/load/ticket_line.h"
#include "tests/sim/scenario/cluster.h"
#include "tests/sim/scenario/plan.h"
#include "tests/sim/world/sim_world.h"

namespace ringhold::sim {

class Applications {
 public:
  Applications(SimWorld& world, const SimCluster& cluster, const Plan& plan);

  // Before the first fault.
  void start();
  // With the last fault. Those who wait or listen go on doing so.
  void pause();
  // When the cluster has settled: they work once more, are checked, and go.
  void finish();

 private:
  void open_lines(const std::string& key, bool is_sheltered);

  SimWorld& world_;
  const Plan& plan_;
  SimLoop& loop_;
  std::vector<Address> proxies_;
  std::vector<Address> servers_;
  std::function<void(const std::string&)> complain_;
  std::unique_ptr<Tenants> tenants_;
  std::unique_ptr<Radio> radio_;
  std::vector<std::unique_ptr<TicketLine>> lines_;
};

}  // namespace ringhold::sim
