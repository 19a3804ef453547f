// PatternOrder keeps a channel's messages in order for a client's pattern subscriptions when the channel's
// slot moves.
//
// A pattern is registered at all shards, so messages from the new owner could overtake messages that are
// still on the link from the old owner. The new owner's messages are therefore held until every shard has
// answered a probe on the link that carries its messages. That takes one round trip, and at most one
// deadline. Messages from the old owner that arrive even later are dropped.
//
// Owned by a RemoteSubscriptions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <set>
#include <string>
#include <string_view>

#include "cluster/upstream/sender.h"
#include "common/reactor/buffer_memory.h"

namespace ringhold {

class SubscriptionHandler;

class PatternOrder final : private ReplySink {
 public:
  // `sender` is the sender of the subscriptions. All three references must outlive this object.
  PatternOrder(Router& router, Sender& sender, SubscriptionHandler& handler);

  // Returns false if no slot has moved, so that messages need not go through on_message().
  bool is_needed() const;
  // Delivers a message from `shard` for the subscription `id` to the handler, now or later.
  void on_message(std::uint64_t id, const std::string& shard, Slot slot, std::string_view channel,
                  std::string_view text);

 private:
  struct HeldMessage {
    std::uint64_t id;
    std::string shard;
    Slot slot;
    std::string channel;
    std::string text;
    TopologyVersion version;  // The topology version when the message arrived.
    std::size_t bytes() const { return sizeof(HeldMessage) + channel.size() + text.size(); }
  };
  // Sends a cheap command to every shard. A shard's reply proves that its earlier Pub/Sub messages have
  // arrived.
  void probe_shards();
  void on_reply(std::uint64_t tag, const TypedReply& reply, std::string_view arguments) override;
  void deliver_held(TopologyVersion up_to);

  Router& router_;
  // Sends the client's subscriptions, and the probes that must follow them on the same links.
  Sender& subscription_sender_;
  SubscriptionHandler& handler_;
  // Every Pub/Sub message that a shard published under an older topology than this one has arrived, or will
  // be dropped.
  TopologyPtr drained_topology_;
  // The topology that was current when probe_shards() was called. It replaces `drained_topology_` when all
  // shards have answered.
  TopologyPtr probed_topology_;
  std::size_t unanswered_probe_count_ = 0;  // The number of shards that have not answered probe_shards() yet.
  // The shards that have failed to answer a probe, or have left. Their old messages may still arrive.
  std::set<std::string> unanswered_shards_;
  std::deque<HeldMessage> held_messages_;
  std::size_t held_bytes_ = 0;
  BufferMemory::Reservation reserved_memory_;
};

}  // namespace ringhold
