// ProxyEvents: the proxy's part in the cluster's event log (cluster/events/README.md). It records what the
// proxy's clients do, and the changes of servers and topologies that the proxy observes. It also forwards
// events from each data server to all others.
//
// Control owns it, and it runs on the control loop. The workers' threads may call the EventSink functions.
#pragma once

#include <span>
#include <string>

#include "cluster/events/event_exchange.h"
#include "cluster/events/server_watch.h"
#include "cluster/upstream/peer_link.h"

namespace ringhold {

class ProxyEvents final : public EventSink {
 public:
  ProxyEvents(const World& world, const TopologyHolder& topology) : world_(world), topology_(topology) {}

  void report(ClusterEvent event) override;
  EventCallers& callers() override { return log_.callers(); }
  events::EventLog& log() { return log_; }

  void on_link_up(PeerLink& link);
  void on_link_down(const PeerLink& link);
  // Called when the proxy no longer needs the link's server.
  void forget(const PeerLink& link) { exchange_.remove(&link); }
  void on_message(const PeerLink& link, const EventsMessage& message);
  // Call this periodically with the links to all servers.
  void review(std::span<const PeerLink* const> links);
  void on_topology_changed(const Topology& before);
  // `why` is the reason why the edit of servers.json is currently refused, or empty if no edit is refused.
  void on_refusal(const std::string& why);
  void send_now() { exchange_.send_now(); }

 private:
  // Tells watch_ that the link has gone up or down, if the link's server is in the topology.
  void on_link_changed(const PeerLink& link);

  World world_;
  const TopologyHolder& topology_;
  events::EventLog log_{world_};
  events::EventExchange exchange_{world_, log_};
  events::ServerWatch watch_{world_.clock, log_};
  std::string refusal_reason_;
};

}  // namespace ringhold
