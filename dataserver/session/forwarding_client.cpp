#include "dataserver/session/forwarding_client.h"

#include <fmt/format.h>

#include <utility>

namespace ringhold {

void ForwardingClient::answer_no_topology() {
  if (const TopologyPtr& remembered = placement_.topology().remembered(); remembered != nullptr) {
    return replies().error(
        fmt::format("CLUSTERDOWN this server was restored from a backup and waits until its topology {} is "
                    "confirmed: start a proxy whose servers.json lists {}",
                    remembered->version.text(), placement_.self().text()));
  }
  replies().error(fmt::format(
      "CLUSTERDOWN shard '{}' is not part of a cluster yet: add {} to the servers.json of a proxy",
      placement_.shard_name(), placement_.self().text()));
}

std::string ForwardingClient::why_no_leader() const {
  if (placement_.is_misplaced())
    return "CLUSTERDOWN this server does not take part in the cluster: " + shard_.leadership().trouble;
  return "CLUSTERDOWN this shard has no leader at the moment; the command was not executed";
}

void ForwardingClient::answer_with_leaders(const std::function<void(ReplyWriter&)>& answer) {
  if (forwarder_.leaders().is_known()) {
    ReplyWriter writer = replies().write();
    return answer(writer);
  }
  // The reply may be large, so pause the client to let only one reply wait at a time.
  replies().hold();
  forwarder_.leaders().when_known(guard_.wrap([this, answer, ticket = replies().defer()] {
    replies().complete_with(ticket, answer);
    replies().release();
  }));
}

void ForwardingClient::subscribe(std::uint64_t id, ChannelKind kind, std::string_view name,
                                 SubscriptionHandler& handler) {
  prepare_route();
  if (!forwarder_.can_forward())
    return handler.on_subscription_changed(id, "-CLUSTERDOWN no topology is known yet\r\n");
  channels_.add_direct_subscriber(subscribed_[id] = {kind, client().channel_database(), std::string(name)});
  ClusterClient::subscribe(id, kind, name, handler);
}

void ForwardingClient::unsubscribe(std::uint64_t id, SubscriptionHandler& handler) {
  if (const auto ended = subscribed_.extract(id)) channels_.remove_direct_subscriber(ended.mapped());
  ClusterClient::unsubscribe(id, handler);
}

void ForwardingClient::close() {
  drop_subscriptions();
  ClusterClient::close();
}

void ForwardingClient::drop_subscriptions() {
  for (const auto& [id, name] : std::exchange(subscribed_, {})) channels_.remove_direct_subscriber(name);
}

}  // namespace ringhold
