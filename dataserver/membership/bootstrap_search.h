// BootstrapSearch chooses the server that creates a new shard, called its bootstrap replica. It runs on the
// authority's leader, and needs no proxy.
//
//   a new shard ─▶ links to its replicas, which get the topology that lists them
//       ─▶ all have reported what they hold (cluster/control/founders.h)
//            ├─▶ one has a data directory: a new topology names it as the bootstrap replica
//            └─▶ they are caches: nothing to do until the topology changes
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "cluster/control/servers.h"
#include "cluster/upstream/peer_link.h"
#include "common/base/guard.h"
#include "dataserver/membership/authority.h"

namespace ringhold {

class BootstrapSearch final : private PeerLinkHandler {
 public:
  BootstrapSearch(const World& world, TopologyHolder& topology, Authority& authority)
      : world_(world), topology_(topology), authority_(authority) {}

  // Call this every limits::kHousekeepingInterval.
  void tick();

 private:
  struct Server {
    std::unique_ptr<PeerLink> link;
    std::optional<PongMessage> pong;
  };

  void on_link_pong(PeerLink& link, const PongMessage& pong) override;
  void on_link_down(PeerLink& link) override;
  // Returns shards that have no bootstrap replica yet, as many as can be asked over limits::kFounderLinks
  // links.
  std::vector<ShardSpec> shards_without_bootstrap();
  void sync_links(const std::vector<ShardSpec>& shards);
  void appoint_bootstrap_replicas(std::vector<ShardFounder> founders);

  World world_;
  TopologyHolder& topology_;
  Authority& authority_;
  std::map<Address, Server> servers_;
  TopologyVersion checked_version_;     // The topology that `cache_shards_` refers to.
  std::set<std::string> cache_shards_;  // The names of shards whose servers are caches.
  bool is_appointing_ = false;
  Guard guard_;
};

}  // namespace ringhold
