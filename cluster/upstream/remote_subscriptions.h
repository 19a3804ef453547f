// RemoteSubscriptions: registers one client's subscriptions at the shards that have to know them.
//
// A channel is registered at the shard that owns its slot; a pattern, and a channel of key events, at every
// shard. Each subscription is a command that waits for as long as the client listens, so it is sent to each
// new leader like other waiting commands.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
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
  // `router` and `handler` outlive this object.
  RemoteSubscriptions(Router& router, std::uint64_t client, SubscriptionHandler& handler)
      : router_(router), sender_(router, client), handler_(handler) {}

  // `home`: see ChannelName. It is the same for all subscriptions that exist at one time.
  void begin(std::uint64_t id, ChannelKind kind, std::string_view name, TenantId tenant, Database home);
  void end(std::uint64_t id);
  // Registers subscriptions at new shards.
  void on_topology_changed();

  // Whether every shard has to know the subscription.
  static bool is_everywhere(ChannelKind kind, std::string_view name) {
    return kind == ChannelKind::kPattern || is_feed(kind) ||
           (kind == ChannelKind::kChannel && is_about_keys(name));
  }
  // The memory of so many registrations at shards, here and in the session, with names of so many bytes.
  static std::size_t bytes_for(std::size_t registrations, std::size_t name_bytes) {
    return registrations * (limits::kUpstreamRequestBytes + limits::kKiB / 2) +
           name_bytes * limits::kKeptCommandCopies;
  }
  std::size_t held_bytes() const {
    return bytes_for(sender_.backlog().requests, sender_.backlog().argument_bytes);
  }

 private:
  struct Subscription {
    std::string name;
    ChannelKind kind = ChannelKind::kChannel;
    bool is_everywhere = false;
    bool is_confirmed = false;                  // the handler was notified
    std::map<std::string, std::uint64_t> tags;  // by shard, or under "" alone
    std::set<std::uint64_t> missing;            // those that are not answered yet
  };

  void ask(std::uint64_t id, Subscription& subscription, const std::string& shard, bool keeps_retrying);
  void ask_everywhere(std::uint64_t id, Subscription& subscription);
  void record_answer(std::uint64_t id, Subscription& subscription, std::uint64_t tag, std::string_view error);
  void record_end(std::uint64_t tag);
  void on_reply(std::uint64_t tag, const TypedReply& reply, std::string_view arguments) override;
  void on_waiting(std::uint64_t tag) override;
  void on_interrupted(std::uint64_t tag) override;
  void on_event(std::uint64_t tag, std::string_view channel, std::string_view text) override;
  void on_event_skipped(std::uint64_t tag) override;

  Router& router_;
  // A separate sender, so that the client's commands do not wait for a shard that is down.
  Sender sender_;
  SubscriptionHandler& handler_;
  Database home_;
  std::unique_ptr<PatternOrder> pattern_order_;  // null until the first pattern
  std::map<std::uint64_t, Subscription> all_;
  std::unordered_map<std::uint64_t, std::uint64_t> by_tag_;
  std::unordered_map<std::uint64_t, std::uint64_t> ending_;      // likewise, after end()
  std::unordered_map<std::uint64_t, std::size_t> ends_missing_;  // by subscription
  std::uint64_t next_tag_ = 0;
};

}  // namespace ringhold
