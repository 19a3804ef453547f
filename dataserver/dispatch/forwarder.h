// Forwarder: the way to leaders and other shards, for commands that this server may not execute. Without a
// topology, it knows only this server's shard. One per server.
#pragma once

#include <cstdint>

#include "cluster/upstream/leader_watch.h"
#include "cluster/upstream/router.h"
#include "dataserver/shard/local_shard.h"

namespace ringhold {

class Forwarder final : public ShardObserver {
 public:
  Forwarder(const World& world, const DataServerOptions& options, LocalShard& shard);

  Router& router() { return router_; }
  const Router& router() const { return router_; }
  LeaderWatch& leaders() { return leaders_; }
  // Whether there is a topology or, without one, a list of this shard's replicas.
  bool can_forward() const { return router_.topology() != nullptr; }
  // Makes that true for a cache without a topology, which then forwards to itself.
  void reach_itself();
  // The shard that lists this server, as the router knows it; null if there is none.
  const Shard* own_shard() const;
  void count_forwarded() { ++forwarded_; }
  std::uint64_t forwarded() const { return forwarded_; }

  // Call it at intervals, too: not every change of the members is announced.
  void on_members_changed() override;
  void on_leader_changed() override { on_members_changed(); }
  void on_topology_changed() override { router_.on_topology_changed(); }

 private:
  Shard standalone_shard() const;

  const DataServerOptions& options_;
  LocalShard& shard_;
  Router router_;
  LeaderWatch leaders_;
  raft::Membership members_;  // that the router uses while there is no topology
  std::uint64_t forwarded_ = 0;
};

}  // namespace ringhold
