#include "cluster/upstream/pattern_order.h"

#include <utility>

#include "cluster/upstream/remote_subscriptions.h"
#include "cluster/upstream/router.h"
#include "common/base/limits.h"

namespace ringhold {

PatternOrder::PatternOrder(Router& router, Sender& sender, SubscriptionHandler& handler)
    : router_(router),
      subscription_sender_(sender),
      handler_(handler),
      drained_topology_(router.topology()),
      reserved_memory_(router.world().network.memory()) {}

bool PatternOrder::is_needed() const {
  return drained_topology_ != router_.topology() || !unanswered_shards_.empty();
}

void PatternOrder::on_message(std::uint64_t id, const std::string& shard, Slot slot, std::string_view channel,
                              std::string_view text) {
  const bool was_owner = drained_topology_->has_owner(slot) && drained_topology_->owner(slot).name == shard;
  const bool is_owner = router_.topology()->has_owner(slot) && router_.topology()->owner(slot).name == shard;
  // If messages are held, the channel may have moved to another shard and back, so its owner's messages must
  // wait too.
  if (was_owner && (!is_owner || held_messages_.empty()))
    return handler_.on_subscription_message(id, channel, text);
  if (!is_owner && unanswered_shards_.contains(shard)) return;
  held_messages_.push_back(
      {id, shard, slot, std::string(channel), std::string(text), router_.topology()->version});
  held_bytes_ += held_messages_.back().bytes();
  if (held_bytes_ > limits::held_message_bytes_max || !reserved_memory_.try_resize(held_bytes_))
    deliver_held(router_.topology()->version);
  if (unanswered_probe_count_ == 0) probe_shards();
}

void PatternOrder::probe_shards() {
  const TopologyPtr topology = probed_topology_ = router_.topology();
  const std::string_view question[] = {"cluster", "countkeysinslot", "0"};
  unanswered_probe_count_ = topology->shards.size();
  // A shard that has left cannot be asked.
  for (const Shard& shard : drained_topology_->shards) {
    if (topology->find_shard(shard.name) == nullptr) unanswered_shards_.insert(shard.name);
  }
  for (std::size_t i = 0; i < topology->shards.size(); ++i)
    subscription_sender_.submit_to_shard({command_row(CommandId::kClusterCountkeysinslot), question},
                                         topology->shards[i].name, *this, i);
}

void PatternOrder::on_reply(std::uint64_t tag, const TypedReply& reply, std::string_view /*arguments*/) {
  const std::string& shard = probed_topology_->shards[tag].name;
  if (reply.is_error()) {
    unanswered_shards_.insert(shard);
  } else {
    unanswered_shards_.erase(shard);
  }
  if (--unanswered_probe_count_ > 0) return;
  drained_topology_ = std::exchange(probed_topology_, nullptr);
  deliver_held(drained_topology_->version);
}

void PatternOrder::deliver_held(TopologyVersion up_to) {
  held_bytes_ = 0;
  reserved_memory_.resize(0);
  for (const HeldMessage& held : std::exchange(held_messages_, {})) {
    held.version <= up_to ? handler_.on_subscription_message(held.id, held.channel, held.text)
                          : on_message(held.id, held.shard, held.slot, held.channel, held.text);
  }
}

}  // namespace ringhold
