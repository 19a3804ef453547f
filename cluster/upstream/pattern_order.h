// PatternOrder: keeps the messages of a channel in order for a client's patterns when its slot moves.
//
// A pattern is registered at all shards, so the new owner's messages could overtake those that are still on
// the link from the old one. So they are held until each shard has answered a question on the same link as
// its messages, which takes a round trip, or at most one deadline. An old owner's messages that come
// even later are dropped.
//
// Part of a RemoteSubscriptions.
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
  // `sender` is that of the subscriptions. All three outlive it.
  PatternOrder(Router& router, Sender& sender, SubscriptionHandler& handler);

  // False: nothing has moved, and messages need not come by way of take().
  bool is_needed() const;
  // Gives the handler a message from `shard` for the subscription `id`, now or later.
  void take(std::uint64_t id, const std::string& shard, Slot slot, std::string_view channel,
            std::string_view text);

 private:
  struct Held {
    std::uint64_t id;
    std::string shard;
    Slot slot;
    std::string channel;
    std::string text;
    TopologyVersion version;  // when it came
    std::size_t bytes() const { return sizeof(Held) + channel.size() + text.size(); }
  };
  void ask_shards();
  void on_reply(std::uint64_t tag, const TypedReply& reply, std::string_view arguments) override;
  void release(TopologyVersion up_to);

  Router& router_;
  Sender& sender_;
  SubscriptionHandler& handler_;
  TopologyPtr drained_;  // no message of an earlier owner than this one's is on its way
  TopologyPtr asked_;    // the same, once the missing answers have come
  std::size_t missing_ = 0;
  std::set<std::string> unanswered_;  // shards whose older messages may still be on their way
  std::deque<Held> held_;
  std::size_t bytes_ = 0;
  BufferMemory::Reservation reserved_;
};

}  // namespace ringhold
