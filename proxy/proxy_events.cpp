#include "proxy/proxy_events.h"

#include <map>
#include <utility>
#include <vector>

#include "cluster/events/topology_events.h"
#include "common/base/log.h"

namespace ringhold {

namespace {

events::ServerWatch::Server watched_server(const PeerLink& link, const Shard& shard) {
  return {link.address(), shard.name, link.up(), link.down_reason(),
          link.up() ? link.answered_at() : link.down_since()};
}

}  // namespace

void ProxyEvents::report(ClusterEvent event) {
  world_.scheduler.post([this, event = std::move(event)] { log_.record(event); });
}

void ProxyEvents::on_link_up(PeerLink& link) {
  on_link_changed(link);
  const auto send = [&link](std::string_view records, std::optional<std::uint64_t> digest) {
    if (!link.up()) return;
    write_message(link.output(), EventsMessage{digest, records});
    link.flush();
  };
  exchange_.open(&link, {[&link] { return link.unsent(); }, send});
}

void ProxyEvents::on_link_down(const PeerLink& link) {
  exchange_.remove(&link);
  if (link.has_failed()) on_link_changed(link);
}

void ProxyEvents::on_link_changed(const PeerLink& link) {
  const TopologyPtr& topology = topology_.current();
  if (const Shard* shard = topology != nullptr ? topology->find_shard_at(link.address()) : nullptr)
    watch_.on_change(watched_server(link, *shard));
}

void ProxyEvents::on_message(const PeerLink& link, const EventsMessage& message) {
  if (!exchange_.receive(&link, message.records, message.digest))
    log::warn("{} has sent malformed events, which are ignored", link.address().text());
}

void ProxyEvents::review(std::span<const PeerLink* const> links) {
  if (topology_.current() == nullptr) return;
  std::map<Address, const Shard*> shards;
  for (const Shard& shard : topology_.current()->shards) {
    for (const Address& address : shard.replicas) shards[address] = &shard;
  }
  std::vector<events::ServerWatch::Server> servers;
  for (const PeerLink* link : links) {
    if (const Shard* shard = shards[link->address()]) servers.push_back(watched_server(*link, *shard));
  }
  watch_.review(servers);
}

void ProxyEvents::on_topology_changed(const Topology& before) {
  for (ClusterEvent& event : events::events_between(before, *topology_.current()))
    log_.record(std::move(event));
}

void ProxyEvents::on_refusal(const std::string& why) {
  if (why == refusal_reason_) return;
  refusal_reason_ = why;
  if (!why.empty()) log_.record(events::refused_edit_event(topology_.current().get(), why));
}

}  // namespace ringhold
