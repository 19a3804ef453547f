// RemoteSubscriptions registers one client's subscriptions at the shards that need to know them.
//
// A channel is registered at the shard that owns its slot. Patterns and keyspace notification channels are
// registered at every shard. Each subscription is a command that blocks for as long as the client is
// subscribed, so it is resent to each new leader like any other blocking command.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>

#include "cluster/upstream/pattern_order.h"
#include "cluster/upstream/sender.h"
#include "common/session/backend.h"

namespace ringhold {

class RemoteSubscriptions final : private ReplySink {
 public:
  // `router` and `handler` outlive this object. The sharded database 0 and that of --one-redis publish their
  // keyspace notifications in the same channels, so `hidden` names the one that the client cannot select.
  RemoteSubscriptions(Router& router, std::uint64_t client, SubscriptionHandler& handler,
                      std::optional<Database> hidden = std::nullopt)
      : router_(router), subscription_sender_(router, client), handler_(handler), hidden_(hidden) {}

  // Registers a subscription. `home` is the database to which the channel belongs (ChannelName::home). It
  // must be the same for all subscriptions that exist at the same time.
  void begin(std::uint64_t id, ChannelKind kind, std::string_view name, TenantId tenant, Database home);
  void end(std::uint64_t id);
  // Registers subscriptions at new shards.
  void on_topology_changed();

  // Returns true if the subscription must be registered at every shard.
  static bool is_everywhere(ChannelKind kind, std::string_view name) {
    return kind == ChannelKind::kPattern || is_feed(kind) ||
           (kind == ChannelKind::kChannel && is_about_keys(name));
  }
  // Estimates how much memory this object and the client's session need for subscriptions. `registrations`
  // counts each subscription once for each of its shards. `name_bytes` is the total size of their names.
  static std::size_t bytes_for(std::size_t registrations, std::size_t name_bytes) {
    return registrations * (limits::kUpstreamRequestBytes + limits::kKiB / 2) +
           name_bytes * limits::kKeptCommandCopies;
  }
  std::size_t held_bytes() const {
    return bytes_for(subscription_sender_.backlog().requests, subscription_sender_.backlog().argument_bytes);
  }

 private:
  struct Subscription {
    std::string name;
    ChannelKind kind = ChannelKind::kChannel;
    // True if the subscription is registered at every shard.
    bool is_everywhere = false;
    bool is_confirmed = false;  // True once the handler has been told the result of subscribing.
    // The id of the request that registers the subscription at each shard, keyed by shard name. A
    // subscription at a single shard uses the name "".
    std::map<std::string, std::uint64_t> tags;
    // The ids in `tags` whose shards have not confirmed the subscription yet.
    std::set<std::uint64_t> unanswered_tags;
  };

  void subscribe_at(std::uint64_t id, Subscription& subscription, const std::string& shard,
                    bool keeps_retrying);
  void subscribe_everywhere(std::uint64_t id, Subscription& subscription);
  // Records that a shard has accepted the subscription, or has refused it with `error`.
  void record_answer(std::uint64_t id, Subscription& subscription, std::uint64_t tag, std::string_view error);
  // Records that a shard has dropped an ended subscription. Notifies the handler when all shards have done
  // so.
  void record_end(std::uint64_t tag);
  void on_reply(std::uint64_t tag, const TypedReply& reply, std::string_view arguments) override;
  void on_waiting(std::uint64_t tag) override;
  void on_interrupted(std::uint64_t tag) override;
  void on_event(std::uint64_t tag, std::string_view channel, std::string_view text) override;
  void on_event_skipped(std::uint64_t tag) override;

  Router& router_;
  // Sends the subscriptions to the shards. The client's commands use another Sender, so they do not wait if a
  // subscription's shard is down.
  Sender subscription_sender_;
  SubscriptionHandler& handler_;
  std::optional<Database> hidden_;
  Database database_;
  std::unique_ptr<PatternOrder> pattern_order_;  // Null until the first pattern.
  std::map<std::uint64_t, Subscription> subscriptions_;
  // Maps the id of each request to the id of its subscription.
  std::unordered_map<std::uint64_t, std::uint64_t> id_by_tag_;
  // Like `id_by_tag_`, for subscriptions after end().
  std::unordered_map<std::uint64_t, std::uint64_t> ending_id_by_tag_;
  // For each ended subscription, the number of shards that have not confirmed its end yet.
  std::unordered_map<std::uint64_t, std::size_t> unconfirmed_end_counts_;
  std::uint64_t next_tag_ = 0;
};

}  // namespace ringhold
