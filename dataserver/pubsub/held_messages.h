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
  struct Held {
    std::uint64_t handle;
    std::size_t bytes;
    MonoTime until;
  };

  HeldMessages(const World& world, std::function<void(std::uint64_t handle)> release)
      : world_(world), release_(std::move(release)) {}

  bool empty() const { return held_.empty(); }
  // If the held messages exceed limits::held_message_bytes_max, the oldest are released before this function
  // returns.
  void add(const Held& message) {
    bytes_ += held_.emplace_back(message).bytes;
    release_due();
  }
  // Causes all held messages to be released, at the next add() or in a later callback.
  void expire() {
    is_expired_ = true;
    timer_->start(std::chrono::milliseconds(0));
  }

 private:
  void release_due() {
    const MonoTime now = world_.clock.turn_time();
    while (!empty() &&
           (held_.front().until <= now || bytes_ > limits::held_message_bytes_max || is_expired_)) {
      const Held first = held_.front();
      held_.pop_front();
      bytes_ -= first.bytes;
      release_(first.handle);
    }
    is_expired_ = false;
    if (!empty() && !timer_->active()) timer_->start(held_.front().until - now);
  }

  World world_;
  std::function<void(std::uint64_t handle)> release_;
  std::unique_ptr<Timer> timer_ = world_.scheduler.make_timer([this] { release_due(); });
  std::deque<Held> held_;
  std::size_t bytes_ = 0;
  bool is_expired_ = false;
};

}  // namespace ringhold
