// Forwarder owns the routes to the leaders of all shards, for commands that this server may not execute
// itself. Without a topology, it knows only this server's shard. Each server has one instance.
#pragma once

#include <cstdint>
#include <string_view>

#include "cluster/upstream/leader_watch.h"
#include "cluster/upstream/router.h"
#include "cluster/upstream/sender.h"
#include "dataserver/shard/local_shard.h"

namespace ringhold {

class Forwarder final : public ShardObserver, private ReplySink {
 public:
  Forwarder(const World& world, const DataServerOptions& options, LocalShard& shard);

  Router& router() { return router_; }
  const Router& router() const { return router_; }
  // Returns the object that tracks which replica leads each shard.
  LeaderWatch& leaders() { return leaders_; }
  // Returns true if there is a topology, or at least a list of this shard's replicas.
  bool can_forward() const { return router_.topology() != nullptr; }
  // Gives a standalone cache a route to itself, so that can_forward() becomes true.
  void reach_itself();
  // Returns the shard that lists this server in the router's topology, or null if there is none.
  const Shard* own_shard() const;
  // Tells this server and all leaders that a client at the host knows Redis Cluster. See ClusterHosts.
  void announce_cluster_host(std::string_view host);
  // Must be called periodically. Passes all such hosts on to the next shard, which may have restarted or have a new leader.
  void pass_on_cluster_hosts();
  void count_forwarded() { ++forwarded_count_; }
  // Returns the number of commands that this server has forwarded since it started.
  std::uint64_t forwarded() const { return forwarded_count_; }

  // Must also be called periodically, because the shard does not announce every change of its replicas.
  void on_members_changed() override;
  void on_leader_changed() override { on_members_changed(); }
  void on_topology_changed() override { router_.on_topology_changed(); }

 private:
  // Describes this server's shard, without its replicas, for use while there is no topology.
  Shard standalone_shard() const;
  void on_reply(std::uint64_t /*tag*/, const TypedReply& /*reply*/, std::string_view /*arguments*/) override {
  }

  const DataServerOptions& options_;
  Clock& clock_;
  LocalShard& shard_;
  Router router_;
  LeaderWatch leaders_;
  Sender announcer_{router_, /*client=*/0};
  // The shard's replicas according to its log. The router uses them while there is no topology.
  raft::Membership members_;
  std::uint64_t forwarded_count_ = 0;
  MonoTime passes_on_at_{};
};

}  // namespace ringhold
