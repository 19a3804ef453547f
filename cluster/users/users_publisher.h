// UsersPublisher: asks the authority to replace the topology's users, by compare-and-set.
//
// Before the first users, and before they outgrow what older releases take, it asks every shard whether its
// replicas and callers could read such a topology.
// Requests have no timeout. The owner may destroy it at any time, but not in a callback of a link.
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

  // `done` is called when the authority has answered, and has shown its topology.
  // Precondition: there is a topology, and the previous request was answered.
  void publish(const std::string& expected, const std::string& users, std::function<void(bool is_made)> done);
  // Whether a shard that it asks has changed, so that no answer may come.
  bool is_outdated() const;
  // Whether the authority may have got the request.
  bool has_asked() const { return probes_.empty(); }
  std::string why_unanswered() const;

 private:
  void ask_authority();

  World world_;
  TopologyHolder& topology_;
  std::string payload_;
  std::function<void(bool)> done_;
  std::map<Id128, std::unique_ptr<LeaderClient>> probes_;  // of the shards that have not answered
  std::unique_ptr<LeaderClient> authority_;
  std::string old_shard_;  // one whose processes could not read the users; it stays among probes_
};

}  // namespace ringhold
