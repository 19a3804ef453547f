// ForwardingClient is the ClusterClient through which a data server forwards the commands of one direct
// client. It also knows whether there is a route to other servers yet, and writes the right error if not.
#pragma once

#include <map>

#include "cluster/upstream/cluster_client.h"
#include "dataserver/dispatch/forwarder.h"
#include "dataserver/pubsub/channel_registry.h"

namespace ringhold {

class ForwardingClient final : public ClusterClient {
 public:
  ForwardingClient(Scheduler& scheduler, LocalShard& shard, Forwarder& forwarder, ChannelRegistry& channels,
                   const ClientState& client, ReplyStream& replies)
      : ClusterClient(scheduler, forwarder.router(), client, replies),
        shard_(shard),
        forwarder_(forwarder),
        channels_(channels) {}
  ~ForwardingClient() override { drop_subscriptions(); }

  // Returns true if this server is or was part of a cluster, but has not received the current topology yet.
  bool awaits_topology() const {
    return placement_.topology().remembered() != nullptr ||
           (placement_.topology().current() == nullptr && placement_.ownership().count() == 0 &&
            !forwarder_.can_forward());
  }
  // Replies with an error that says why this server has no topology yet.
  void answer_no_topology();
  void answer_no_leader() { replies().error(why_no_leader()); }
  std::string why_no_leader() const;
  // Calls `answer` to write the reply once the leaders of all shards are known.
  void answer_with_leaders(const std::function<void(ReplyWriter&)>& answer);

  void subscribe(std::uint64_t id, ChannelKind kind, std::string_view name,
                 SubscriptionHandler& handler) override;
  void unsubscribe(std::uint64_t id, SubscriptionHandler& handler) override;
  void close() override;

 private:
  void prepare_route() override { forwarder_.reach_itself(); }
  void drop_subscriptions();

  LocalShard& shard_;
  const Placement& placement_ = shard_.placement();
  Forwarder& forwarder_;
  ChannelRegistry& channels_;
  // The client's subscriptions by id, as they were passed to ChannelRegistry::add_direct_subscriber.
  std::map<std::uint64_t, ChannelName> subscribed_;
  Guard guard_;
};

}  // namespace ringhold
