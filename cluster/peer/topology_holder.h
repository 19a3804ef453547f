// TopologyHolder: the topology that one loop uses. It only ever changes to a newer one of the same cluster.
//
// A restarted cache remembers the topology that it used before. The cluster may have changed meanwhile, so it
// does not use that one, but shows it to others and waits until it is shown the same or a newer one.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "cluster/peer/messages.h"
#include "cluster/peer/sightings.h"
#include "cluster/topology/topology.h"

namespace ringhold {

class TopologyHolder {
 public:
  // Null until there is one.
  const TopologyPtr& current() const { return current_; }
  TopologyVersion version() const { return current_ ? current_->version : TopologyVersion{}; }
  // The cluster of newest().
  Id128 cluster() const { return newest() ? newest()->cluster : Id128{}; }
  // The topology as a message, valid until the next change. Precondition: there is one.
  TopologyMessage message() const { return {cluster(), version(), encoded_}; }

  // Precondition: current() is null.
  void remember(TopologyPtr topology);
  // Null if there is none, or if a topology is already in use.
  const TopologyPtr& remembered() const { return remembered_; }
  // Precondition: remembered() is not null.
  RememberedMessage remembered_message() const { return {{cluster(), remembered_->version, encoded_}}; }
  // The topology in use or, before that, the remembered one; null if there is neither.
  const TopologyPtr& newest() const { return current_ ? current_ : remembered_; }

  // Whether processes of `cluster` may connect: it is the same one, or one side has none yet.
  bool compatible(const Id128& cluster) const;

  // Adopts a topology that a peer has sent if it is newer, and calls on_change. Errors: the peer belongs to
  // another cluster, or the message is damaged. An old topology is not an error.
  Result<void> offer(const TopologyMessage& message);
  // The same for a topology from within this process.
  void offer(TopologyPtr topology);

  // Where the topology's servers have been seen.
  Sightings& sightings() { return sightings_; }

  // If set, it is asked about the first topology. It returns the one to adopt, null to go on without one, or
  // an error for the peer.
  std::function<Result<TopologyPtr>(TopologyPtr first)> admit_first;
  // Called after each change, with the previous topology (null at first).
  std::function<void(const TopologyPtr& before)> on_change;

 private:
  bool is_news(const TopologyVersion& version) const;
  Result<void> adopt(TopologyPtr topology, std::string encoded);

  TopologyPtr current_;
  TopologyPtr remembered_;
  std::string encoded_;  // the newest
  Sightings sightings_;
};

}  // namespace ringhold
