#include "cluster/upstream/pattern_order.h"

#include <utility>

#include "cluster/upstream/remote_subscriptions.h"
#include "cluster/upstream/router.h"
#include "common/base/limits.h"

namespace ringhold {

PatternOrder::PatternOrder(Router& router, Sender& sender, SubscriptionHandler& handler)
    : router_(router),
      sender_(sender),
      handler_(handler),
      drained_(router.topology()),
      reserved_(router.world().network.memory()) {}

bool PatternOrder::is_needed() const {
  return drained_ != router_.topology() || !unanswered_.empty();
}

void PatternOrder::take(std::uint64_t id, const std::string& shard, Slot slot, std::string_view channel,
                        std::string_view text) {
  const bool was_owner = drained_->has_owner(slot) && drained_->owner(slot).name == shard;
  const bool is_owner = router_.topology()->has_owner(slot) && router_.topology()->owner(slot).name == shard;
  // If messages are held, the channel may have moved to another shard and back, so its owner's messages must
  // wait too.
  if (was_owner && (!is_owner || held_.empty())) return handler_.on_subscription_message(id, channel, text);
  if (!is_owner && unanswered_.contains(shard)) return;
  held_.push_back({id, shard, slot, std::string(channel), std::string(text), router_.topology()->version});
  bytes_ += held_.back().bytes();
  if (bytes_ > limits::held_message_bytes_max || !reserved_.try_resize(bytes_))
    release(router_.topology()->version);
  if (missing_ == 0) ask_shards();
}

void PatternOrder::ask_shards() {
  const TopologyPtr topology = asked_ = router_.topology();
  const std::string_view question[] = {"cluster", "countkeysinslot", "0"};
  missing_ = topology->shards.size();
  // A shard that has left cannot be asked.
  for (const Shard& shard : drained_->shards) {
    if (topology->find_shard(shard.name) == nullptr) unanswered_.insert(shard.name);
  }
  for (std::size_t i = 0; i < topology->shards.size(); ++i)
    sender_.submit_to_shard({command_row(CommandId::kClusterCountkeysinslot), question},
                            topology->shards[i].name, *this, i);
}

void PatternOrder::on_reply(std::uint64_t tag, const TypedReply& reply, std::string_view /*arguments*/) {
  const std::string& shard = asked_->shards[tag].name;
  if (reply.is_error()) {
    unanswered_.insert(shard);
  } else {
    unanswered_.erase(shard);
  }
  if (--missing_ > 0) return;
  drained_ = std::exchange(asked_, nullptr);
  release(drained_->version);
}

void PatternOrder::release(TopologyVersion up_to) {
  bytes_ = 0;
  reserved_.resize(0);
  for (const Held& held : std::exchange(held_, {})) {
    held.version <= up_to ? handler_.on_subscription_message(held.id, held.channel, held.text)
                          : take(held.id, held.shard, held.slot, held.channel, held.text);
  }
}

}  // namespace ringhold
