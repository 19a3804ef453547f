#include "dataserver/membership/bootstrap_search.h"

#include <utility>

#include "cluster/control/founders.h"
#include "cluster/upstream/server_facts.h"
#include "common/base/limits.h"
#include "common/base/log.h"

namespace ringhold {

void BootstrapSearch::tick() {
  if (!authority_.may_decide()) return servers_.clear();
  if (std::exchange(checked_version_, topology_.version()) != topology_.version()) {
    cache_shards_.clear();
    for (const auto& item : servers_) item.second.link->show_topology();
  }
  const std::vector<ShardSpec> shards = shards_without_bootstrap();
  sync_links(shards);
  if (shards.empty() || is_appointing_) return;
  control::Servers known;
  for (const auto& [address, server] : servers_) known[address] = facts_of(*server.link, server.pong);
  const MonoTime now = world_.clock.turn_time();
  std::vector<ShardFounder> founders = founders_of(known, shards, now);
  if (!founders.empty()) return appoint_bootstrap_replicas(std::move(founders));
  for (const ShardSpec& shard : shards) {
    if (is_heard(known, shard, now)) cache_shards_.insert(shard.name);
  }
}

std::vector<ShardSpec> BootstrapSearch::shards_without_bootstrap() {
  std::vector<ShardSpec> shards;
  std::size_t links = 0;
  for (const Shard& shard : topology_.current()->shards) {
    if (shard.is_durable() || shard.name == topology_.current()->authority ||
        cache_shards_.contains(shard.name))
      continue;
    links += shard.replicas.size();
    if (links > limits::kFounderLinks && !shards.empty()) break;
    shards.push_back({shard.name, shard.weight, shard.replicas});
  }
  return shards;
}

void BootstrapSearch::sync_links(const std::vector<ShardSpec>& shards) {
  std::set<Address> wanted;
  for (const ShardSpec& shard : shards) wanted.insert(shard.replicas.begin(), shard.replicas.end());
  // Keep the link to a server that was chosen to create its shard until that server has received the topology
  // which names it.
  std::erase_if(servers_, [&](const auto& item) {
    const PeerLink& link = *item.second.link;
    return !wanted.contains(item.first) && (!link.up() || link.peer_version() >= checked_version_);
  });
  PeerLinkHandler& handler = *this;
  for (const Address& address : wanted) {
    Server& server = servers_[address];
    if (server.link != nullptr) continue;
    server.link =
        std::make_unique<PeerLink>(world_, PeerLinkOptions{address, "data server"}, topology_, handler);
  }
}

void BootstrapSearch::appoint_bootstrap_replicas(std::vector<ShardFounder> founders) {
  const Topology& topology = *topology_.current();
  const std::string same = format_servers_file({topology.specs()});
  EditMessage edit;
  edit.expected = topology.version;
  edit.servers = same;
  edit.founders = std::move(founders);
  is_appointing_ = true;
  authority_.handle(edit, guard_.wrap([this](const EditResultMessage& result) {
    is_appointing_ = false;
    if (result.status == EditStatus::kRefused)
      log::warn("cannot choose the server that creates a new shard: {}", result.message);
  }));
}

void BootstrapSearch::on_link_pong(PeerLink& link, const PongMessage& pong) {
  servers_.at(link.address()).pong = pong;
}

void BootstrapSearch::on_link_down(PeerLink& link) {
  servers_.at(link.address()).pong.reset();
}

}  // namespace ringhold
