// UsersPublisher asks the authority to replace the topology's users, by compare-and-set.
//
// Requests have no timeout. The owner may destroy the publisher at any time, except within a link's callback.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "cluster/upstream/leader_client.h"

namespace ringhold {

class UsersPublisher {
 public:
  UsersPublisher(const World& world, TopologyHolder& topology) : world_(world), topology_(topology) {}

  // `done` is called when the authority has answered and has sent its topology. Precondition: there is a
  // topology, and the previous request was answered.
  void publish(const std::string& expected, const std::string& users, std::function<void(bool is_made)> done);
  // Returns true if the authority has changed, so that the answer may never come.
  bool is_outdated() const;
  std::string why_unanswered() const { return authority_->why_unanswered(); }

 private:
  World world_;
  TopologyHolder& topology_;
  std::string payload_;
  std::unique_ptr<LeaderClient> authority_;
};

}  // namespace ringhold
