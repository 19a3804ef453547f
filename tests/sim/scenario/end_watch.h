// EndWatch: once nothing fails any more, each fence, snapshot and script batch must end in time, whether or
// not clients go on. It only looks at the servers, so it changes nothing of a run. Owned by the run.
#pragma once

#include <vector>

#include "tests/sim/check/endings.h"
#include "tests/sim/scenario/cluster.h"

namespace ringhold::sim {

class EndWatch {
 public:
  EndWatch(SimWorld& world, const SimCluster& cluster) : world_(world), cluster_(cluster) {}

  // Does nothing if it has started.
  void start();
  void stop() { is_on_ = false; }

 private:
  void look();
  void add_activities(const SimServer& server, std::vector<Endings::Activity>& activities) const;

  SimWorld& world_;
  const SimCluster& cluster_;
  Endings endings_;
  bool is_on_ = false;
};

}  // namespace ringhold::sim
