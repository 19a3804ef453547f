// ChannelRegistry holds the subscriptions at this server, and delivers messages to them.
//
// A message is delivered by the leader of the shard that owns the channel's slot, so all subscribers see the
// same order. Patterns and keyspace notification channels are registered at every leader. Subscriptions are
// not logged. Instead, they are registered again at each new leader
// (cluster/upstream/remote_subscriptions.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/channel_kind.h"
#include "common/base/glob.h"
#include "common/base/guard.h"
#include "common/command/command_table.h"
#include "common/resp/reply_writer.h"
#include "dataserver/commands/sent_message.h"
#include "dataserver/dispatch/held_requests.h"
#include "dataserver/shard/local_shard.h"

namespace ringhold {

class ChannelRegistry final : public HeldRequests, public ShardObserver, private SubscriberCounter {
 public:
  ChannelRegistry(const World& world, LocalShard& shard) : world_(world), shard_(shard) {
    shard_.state().set_subscribers(this);
  }
  ~ChannelRegistry() override { shard_.state().set_subscribers(nullptr); }
  ChannelRegistry(const ChannelRegistry&) = delete;
  ChannelRegistry& operator=(const ChannelRegistry&) = delete;

  // Adds a subscription. The command is one of the internal commands LISTEN and LISTEN_EVERYWHERE, to which a
  // client's SUBSCRIBE or PSUBSCRIBE is translated.
  void add(const HeldRequest& held, HeldRequestHandler& handler, std::uint64_t request) override;
  void cancel(HeldRequestHandler& handler, std::uint64_t request) override;
  void forget(HeldRequestHandler& handler) override;

  BufferMemory& memory() const { return world_.network.memory(); }
  // After a change of leader or slots, the subscribers have to register at this server again. Returns the
  // time by which they should have done so. Hold PUBLISH and PUBSUB back until then, or they would miss
  // subscribers.
  MonoTime settled_at() const;
  // Returns true if no subscription matches the channel, and none is about to be registered again after a
  // change of leader or slots.
  bool has_no_receiver(const ChannelName& name) const;
  // Delivers a message, and returns the number of clients that receive it. For a keyspace notification,
  // `about` is the database of its key. With `only_if_asked`, patterns without `__key` in them do not get it.
  std::size_t send(const ChannelName& name, std::string_view text,
                   std::optional<Database> about = std::nullopt, bool only_if_asked = false);

  // Sends MONITOR output or a broadcast of client tracking to its subscribers. Returns false if a link was
  // skipped because it is congested. If a link misses a tracking broadcast, its subscriptions to that prefix
  // are ended, so that its clients learn of the gap.
  bool feed(const ChannelName& name, std::string_view text);
  // Visits each key prefix for which some client wants the broadcasts of client tracking.
  void for_each_prefix(const std::function<void(const ChannelName&)>& visit) const;
  // Returns true if somebody has subscribed to exactly this name.
  bool has(const ChannelName& name) const { return subscribers_by_name_.contains(name); }

  // Answers the PUBSUB subcommands.
  void answer(const Call& call, ReplyWriter& reply) const;

  // Answers PUBSUB NUMSUB, SHARDNUMSUB or NUMPAT for a Redis Cluster client, which adds up the answers of all
  // nodes. This server counts its own clients, plus the clients of proxies for the channels that it serves.
  void answer_cluster_client(const CommandRow& row, std::span<const std::string_view> args,
                             ReplyWriter& reply) const;
  // These two functions count the subscriptions of clients that are connected directly to this server.
  void add_direct_subscriber(const ChannelName& name) { ++direct_subscribers_[name]; }
  void remove_direct_subscriber(const ChannelName& name);

  void on_leader_changed() override { on_ownership_changed(); }
  void on_ownership_changed() override;

  // Called when the first subscription that may match a keyspace notification is added, or the last one is
  // removed. It may also be called in between. KeyspaceNotifications sets this hook.
  std::function<void(bool has_subscribers)> on_key_subscribers;
  // Called before a message from PUBLISH is delivered, which must not overtake the events of earlier writes.
  std::function<void()> before_message;
  // These two hooks report whether there are subscribers to tracking broadcasts and to MONITOR.
  std::function<void(bool has_subscribers)> on_prefix_subscribers;
  std::function<void(bool has_subscribers)> on_monitors;

 private:
  // The subscriptions of one connection to one channel or pattern.
  struct LinkSubscriptions {
    HeldRequestHandler* handler;
    // The database whose keyspace notifications these subscribers do not get: see RemoteSubscriptions.
    std::optional<Database> hidden;
    std::set<std::uint64_t> requests;  // The request id of each subscription.
  };
  // All subscriptions to one channel or pattern.
  struct Subscribers {
    std::vector<LinkSubscriptions> links;  // In order of arrival.
    std::unique_ptr<Glob> pattern;         // Null unless the name is a pattern.
    bool is_everywhere = false;            // True if the name is registered at every shard.
    bool matches_key_events = false;       // True if the name may match a keyspace notification channel.
    bool asks_for_key_events = false;      // True if the name also has `__key` in it, unlike `*`.
  };
  // Identifies one subscription by its connection and its request id.
  using Request = std::pair<HeldRequestHandler*, std::uint64_t>;

  std::size_t count_receivers(const SentMessage& message, Database database) const override;
  template <typename Visit>
  void for_each_match(const ChannelName& name, Visit&& visit) const;
  void remove(std::map<Request, ChannelName>::iterator request);
  // Returns true if this server counts and lists the channel in its replies to PUBSUB.
  bool is_served_here(const ChannelName& name, const Subscribers& subscribers) const;
  std::size_t count(const ChannelName& name) const;
  std::size_t count_proxy_subscribers(const ChannelName& name) const;
  void list(ChannelKind kind, Database home, std::span<const std::string_view> pattern,
            ReplyWriter& reply) const;
  // Sends back the subscriptions that this server no longer serves, so that they are registered at the right
  // server.
  // Returns true if this server has become the leader, or its slots have changed, since the last call of
  // return_unserved_subscriptions().
  bool has_new_channels() const;
  void return_unserved_subscriptions();
  // Calls `on_prefix_subscribers` or `on_monitors`, if `kind` is one of those two kinds.
  void report_subscribers(ChannelKind kind) const;

  World world_;
  LocalShard& shard_;
  std::map<ChannelName, Subscribers> subscribers_by_name_;
  // The number of names that may match a keyspace notification channel.
  std::size_t key_event_name_count_ = 0;
  // The channel or pattern of each subscription.
  std::map<Request, ChannelName> name_by_subscription_;
  // The number of directly connected clients that subscribe to each name.
  std::map<ChannelName, std::size_t> direct_subscribers_;
  // See settled_at().
  MonoTime settled_at_{};
  // True if this server was the leader at the last call of return_unserved_subscriptions().
  bool was_leader_ = false;
  // The topology version at which this shard's slots last changed, as of that call.
  TopologyVersion served_since_version_;
  // True if a call of return_unserved_subscriptions() is scheduled.
  bool is_ownership_check_scheduled_ = false;
  Guard guard_;
};

}  // namespace ringhold
