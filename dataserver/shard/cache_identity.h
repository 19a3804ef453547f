// CacheIdentity tracks which shard's keys a cache holds. The identity belongs to the keys, and not to the
// server's address. So a topology deletes keys only if it takes their slots away from this shard. In that
// case, the keys have migrated or an operator has given them up.
//
// The CacheShard owns the only instance.
#pragma once

#include <functional>
#include <optional>

#include "cluster/topology/topology.h"
#include "dataserver/replica/shard_state.h"
#include "dataserver/shard/options.h"
#include "dataserver/shard/placement.h"

namespace ringhold {

class CacheIdentity {
 public:
  CacheIdentity(const DataServerOptions& options, ShardState& state, const Placement& placement)
      : options_(options), state_(state), placement_(placement) {}

  // Returns the id of the shard. The id is none if the cache has never had a shard, or if its shard has left
  // the cluster.
  const Id128& shard() const { return shard_; }
  // Returns the last topology that was applied to the keys, even before a restart, or null if there was none.
  const TopologyPtr& topology() const { return topology_; }
  // Returns the cache shard that `topology` lists at this server's address, or null if there is none.
  const Shard* listed_in(const Topology& topology) const;

  // Sets the topology and the shard from a backup. No key is deleted.
  void restore(TopologyPtr topology, const Id128& shard);
  // Applies the topology to the keys, treating them as the keys of `shard`.
  void apply(const TopologyPtr& topology, const Id128& shard);
  // Called before each apply().
  std::function<void(const Topology& topology, const Id128& shard)> on_apply;
  // Called after each restore() and apply().
  std::function<void()> on_change;

  // Implements TopologyHolder::admit_first. The cache refuses to join a cluster if joining would delete keys
  // whose slots it has never owned in that cluster.
  Result<TopologyPtr> admit(TopologyPtr first) const;
  // Applies a topology that has come into use. The cache becomes the shard that the topology lists at its
  // address, unless the cache would lose keys by doing so.
  void follow(const TopologyPtr& next);

 private:
  // Returns true if `next` continues the history of the keys, that is, if it belongs to the same cluster or
  // contains the same shard.
  bool is_continued_by(const Topology& next) const;
  // Returns any key in these slots and unsharded databases, or nullopt if they are empty.
  std::optional<NamedKey> any_key_in(const SlotSet& units) const;
  // Returns true if the cache should keep the identity of shard `own`, although `next` does not list this
  // server for that shard.
  bool should_remain_shard(const Shard& own, const Topology& next) const;

  const DataServerOptions& options_;
  ShardState& state_;
  const Placement& placement_;
  TopologyPtr topology_;
  Id128 shard_;
};

}  // namespace ringhold
