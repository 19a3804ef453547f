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
  // Returns the time until which subscriptions may still be arriving after a change of leader or slots.
  // Messages should be held back until then.
  MonoTime settled_at() const { return settled_at_; }
  // Returns true if no subscription matches the channel, and none is about to be registered again after a
  // change of leader or slots.
  bool has_no_receiver(const ChannelName& name) const;
  // Delivers a message, and returns the number of clients that receive it.
  std::size_t send(const ChannelName& name, std::string_view text);

  // Sends a message on a feed, that is, MONITOR output or a tracking broadcast. Congested links are skipped,
  // and the result is then false. A skipped link's subscriptions to the prefix are ended soon afterwards, so
  // that its clients know that they missed a message.
  bool feed(const ChannelName& name, std::string_view text);
  void for_each_prefix(const std::function<void(const ChannelName&)>& visit) const;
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

  // Called with whether any subscription may match a keyspace notification. KeyspaceNotifications sets this
  // hook.
  std::function<void(bool has_subscribers)> on_key_subscribers;
  // These two hooks report whether there are subscribers to tracking broadcasts and to MONITOR.
  std::function<void(bool has_subscribers)> on_prefix_subscribers;
  std::function<void(bool has_subscribers)> on_monitors;

 private:
  // The subscriptions of one connection to one name.
  struct LinkSubscriptions {
    HeldRequestHandler* handler;
    std::set<std::uint64_t> requests;
  };
  struct Subscribers {
    std::vector<LinkSubscriptions> links;  // In order of arrival.
    std::unique_ptr<Glob> pattern;         // Null unless the name is a pattern.
    bool is_everywhere = false;
    bool matches_key_events = false;
  };
  using Request = std::pair<HeldRequestHandler*, std::uint64_t>;

  std::size_t count_receivers(const SentMessage& message, Database database) const override;
  template <typename Visit>
  void for_each_match(const ChannelName& name, Visit&& visit) const;
  std::size_t deliver(const Subscribers& subscribers, std::string_view channel, std::string_view text) const;
  void remove(std::map<Request, ChannelName>::iterator request);
  bool is_served_here(const ChannelName& name, const Subscribers& subscribers) const;
  std::size_t count(const ChannelName& name) const;
  std::size_t count_at_proxies(const ChannelName& name) const;
  void list(ChannelKind kind, Database home, std::span<const std::string_view> pattern,
            ReplyWriter& reply) const;
  void return_unserved_subscriptions();
  void report_subscribers(ChannelKind kind) const;

  World world_;
  LocalShard& shard_;
  std::map<ChannelName, Subscribers> subscribers_by_name_;
  std::size_t key_event_name_count_ =
      0;  // The number of names that may match a keyspace notification channel.
  std::map<Request, ChannelName> requests_;
  // The number of directly connected clients that subscribe to each name.
  std::map<ChannelName, std::size_t> direct_subscribers_;
  MonoTime settled_at_{};
  bool has_led_ = false;
  TopologyVersion served_since_version_;
  bool is_check_scheduled_ = false;
  Guard guard_;
};

}  // namespace ringhold
