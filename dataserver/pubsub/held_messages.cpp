#include "dataserver/pubsub/held_messages.h"

#include <utility>

#include "common/base/limits.h"

namespace ringhold {

HeldMessages::HeldMessages(const World& world, Release release)
    : clock_(world.clock),
      release_(std::move(release)),
      timer_(world.scheduler.make_timer([this] { release_due(); })),
      reserved_(world.network.memory()) {}

void HeldMessages::add(const CommandMessage& message, MonoTime until) {
  Held& added = held_.emplace_back(Held{message, std::string(message.arguments), until});
  added.message.arguments = {};
  bytes_ += added.bytes();
  release_due();
}

void HeldMessages::release_due() {
  const MonoTime now = clock_.turn_time();
  while (!held_.empty() && (held_.front().until <= now || bytes_ > limits::kHeldMessageBytesMax ||
                            !reserved_.try_resize(bytes_))) {
    bytes_ -= held_.front().bytes();
    Held first = std::move(held_.front());
    held_.pop_front();
    first.message.arguments = first.arguments;
    release_(first.message);
  }
  reserved_.resize(bytes_);
  if (!held_.empty() && !timer_->active()) timer_->start(held_.front().until - now);
}

}  // namespace ringhold
