// An event loop has several parallel links to each shard, and a lane is the number that selects one of them.
// LaneLoads counts, for each lane, the clients that have commands in flight. It uses these counts to choose a
// lane for a client.
//
// Clients on the same link share its writes and reads, so using few lanes is cheaper than using many. Idle
// connections, blocked clients and subscribers are not counted. Owned by the Router.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "cluster/upstream/limits.h"

namespace ringhold {

class LaneLoads {
 public:
  explicit LaneLoads(std::uint32_t lanes) : loads_(lanes) {}

  // Returns the first lane (set of connections) that can take another client, and on which no request is
  // waiting to be written. If there is none, returns the lane with the fewest clients.
  std::uint32_t choose() const {
    auto chosen = loads_.begin();
    while (chosen != loads_.end() &&
           (chosen->busy_clients >= limits::busy_clients_per_link || chosen->parked_requests > 0))
      ++chosen;
    if (chosen == loads_.end()) {
      chosen = std::min_element(loads_.begin(), loads_.end(),
                                [](const Load& a, const Load& b) { return a.busy_clients < b.busy_clients; });
    }
    return static_cast<std::uint32_t>(chosen - loads_.begin());
  }
  // These four functions update the counts of a lane. A client is busy while it has commands in flight. A
  // request is parked while it waits to be written to its connection.
  void add_busy(std::uint32_t lane) { ++loads_[lane].busy_clients; }
  void remove_busy(std::uint32_t lane) { --loads_[lane].busy_clients; }
  void add_parked(std::uint32_t lane) { ++loads_[lane].parked_requests; }
  void remove_parked(std::uint32_t lane) { --loads_[lane].parked_requests; }

 private:
  struct Load {
    std::size_t busy_clients = 0;     // The number of clients with commands in flight.
    std::size_t parked_requests = 0;  // The number of requests that are waiting to be written.
  };
  std::vector<Load> loads_;
};

}  // namespace ringhold
