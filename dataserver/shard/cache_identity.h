// CacheIdentity: the shard whose keys a cache holds. It follows from the keys and not from the server's
// address, just as a replica belongs to the shard of its log. A topology therefore deletes only keys whose
// slots it has taken from that shard: they have arrived elsewhere, or an operator has given them up.
//
// Owned by the CacheShard.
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

  // None if the cache has not had a shard, or if its shard has left.
  const Id128& shard() const { return shard_; }
  // The last topology that was applied to the keys, before a restart or since; null if there was none.
  const TopologyPtr& topology() const { return topology_; }

  // Sets both from a backup. No key is deleted.
  void restore(TopologyPtr topology, const Id128& shard);
  // Applies the topology to the keys as those of `shard`.
  void apply(const TopologyPtr& topology, const Id128& shard);
  // Called before each apply().
  std::function<void(const Topology& topology, const Id128& shard)> on_apply;

  // For TopologyHolder::admit_first. A cache stays outside a cluster that would delete keys it has never
  // owned.
  Result<TopologyPtr> admit(TopologyPtr first) const;
  // Applies the next topology that is in use. The cache becomes the shard that the topology lists at its
  // address, unless it would lose keys by that.
  void follow(const TopologyPtr& next);

 private:
  // The cache that `topology` lists at this server's address; null if there is none.
  const Shard* listed_in(const Topology& topology) const;
  // Whether `next` continues the history of the keys: it is of their cluster, or has their shard.
  bool is_continued_by(const Topology& next) const;
  // One of the keys in these units; nullopt if there is none.
  std::optional<NamedKey> key_in(const SlotSet& units) const;
  bool stays_with(const Shard& own, const Topology& next) const;

  const DataServerOptions& options_;
  ShardState& state_;
  const Placement& placement_;
  TopologyPtr topology_;
  Id128 shard_;
};

}  // namespace ringhold
