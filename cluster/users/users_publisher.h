// UsersPublisher asks the authority to replace the topology's users, by compare-and-set.
//
// Older releases cannot read a topology with users, or with users above a certain size. Before crossing
// either threshold, the publisher asks every shard whether its replicas and connected processes can read the
// new topology.
//
// Requests have no timeout. The owner may destroy the publisher at any time, except within a link's callback.
#pragma once

#include <functional>
#include <map>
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
  // Returns true if a shard that is being asked has changed, so that the answer may never come.
  bool is_outdated() const;
  // Returns true if the authority may have received the request.
  bool has_asked() const { return probes_.empty(); }
  std::string why_unanswered() const;

 private:
  void ask_authority();

  World world_;
  TopologyHolder& topology_;
  std::string payload_;
  std::function<void(bool)> done_;
  // The clients for the shards that have not answered yet.
  std::map<Id128, std::unique_ptr<LeaderClient>> probes_;
  std::unique_ptr<LeaderClient> authority_;
  // The name of a shard whose processes could not read the users. That shard stays in `probes_`.
  std::string outdated_shard_name_;
};

}  // namespace ringhold
