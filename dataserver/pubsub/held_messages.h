// HeldMessages delays the PUBLISH commands of one link until the subscribers have found this server
// (ChannelRegistry::settled_at). The commands are released in order. If they were sent back to be retried
// instead, a later command could overtake an earlier one.
#pragma once

#include <deque>
#include <functional>
#include <memory>

#include "common/base/limits.h"
#include "common/reactor/world.h"

namespace ringhold {

class HeldMessages {
 public:
  struct HeldMessage {
    std::uint64_t handle;
    std::size_t bytes;
    MonoTime until;
  };

  HeldMessages(const World& world, std::function<void(std::uint64_t handle)> release)
      : world_(world), release_(std::move(release)) {}

  bool empty() const { return messages_.empty(); }
  // If the held messages exceed limits::held_message_bytes_max, the oldest are released before this function
  // returns.
  void add(const HeldMessage& message) {
    held_bytes_ += messages_.emplace_back(message).bytes;
    release_due();
  }
  // Causes all held messages to be released, at the next add() or in a later callback.
  void expire() {
    is_expired_ = true;
    release_timer_->start(std::chrono::milliseconds(0));
  }

 private:
  void release_due() {
    const MonoTime now = world_.clock.turn_time();
    while (!empty() &&
           (messages_.front().until <= now || held_bytes_ > limits::held_message_bytes_max || is_expired_)) {
      const HeldMessage first = messages_.front();
      messages_.pop_front();
      held_bytes_ -= first.bytes;
      release_(first.handle);
    }
    is_expired_ = false;
    if (!empty() && !release_timer_->active()) release_timer_->start(messages_.front().until - now);
  }

  World world_;
  std::function<void(std::uint64_t handle)> release_;
  std::unique_ptr<Timer> release_timer_ = world_.scheduler.make_timer([this] { release_due(); });
  std::deque<HeldMessage> messages_;
  std::size_t held_bytes_ = 0;
  bool is_expired_ = false;
};

}  // namespace ringhold
