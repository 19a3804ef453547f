// LaneLoads: counts the clients of a loop that have commands in flight, by lane, and chooses lanes by that.
//
// Clients on one link share its writes and reads, so few lanes are better than many. Idle connections,
// waiting clients and subscribers do not count. Owned by the Router.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "cluster/upstream/limits.h"

namespace ringhold {

class LaneLoads {
 public:
  explicit LaneLoads(std::uint32_t lanes) : loads_(lanes) {}

  // The first lane with room for a client and without a backlog; else the one with the fewest clients.
  std::uint32_t choose() const {
    auto chosen = loads_.begin();
    while (chosen != loads_.end() && (chosen->busy >= limits::kBusyClientsPerLink || chosen->parked > 0))
      ++chosen;
    if (chosen == loads_.end()) {
      chosen = std::min_element(loads_.begin(), loads_.end(),
                                [](const Load& a, const Load& b) { return a.busy < b.busy; });
    }
    return static_cast<std::uint32_t>(chosen - loads_.begin());
  }
  void add_busy(std::uint32_t lane) { ++loads_[lane].busy; }
  void remove_busy(std::uint32_t lane) { --loads_[lane].busy; }
  void add_parked(std::uint32_t lane) { ++loads_[lane].parked; }
  void remove_parked(std::uint32_t lane) { --loads_[lane].parked; }

 private:
  struct Load {
    std::size_t busy = 0;    // clients
    std::size_t parked = 0;  // requests
  };
  std::vector<Load> loads_;
};

}  // namespace ringhold
