// HeldMessages delays the PUBLISH and PUBSUB commands of one link after a change of leader or slots, until the
// subscribers have had time to register at this server (ChannelRegistry::settled_at). It releases the
// commands in order. Sending them back for a retry would not work, because a later command could then
// overtake an earlier one.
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
    std::uint64_t handle;  // Identifies the PUBLISH command in the call of `release`.
    std::size_t bytes;
    MonoTime until;  // When the command is to be released.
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
    must_release_all_ = true;
    release_timer_->start(std::chrono::milliseconds(0));
  }

 private:
  void release_due() {
    const MonoTime now = world_.clock.turn_time();
    while (!empty() && (messages_.front().until <= now || held_bytes_ > limits::held_message_bytes_max ||
                        must_release_all_)) {
      const HeldMessage first = messages_.front();
      messages_.pop_front();
      held_bytes_ -= first.bytes;
      release_(first.handle);
    }
    must_release_all_ = false;
    if (!empty() && !release_timer_->active()) release_timer_->start(messages_.front().until - now);
  }

  World world_;
  // Executes a PUBLISH command that has been held.
  std::function<void(std::uint64_t handle)> release_;
  std::unique_ptr<Timer> release_timer_ = world_.scheduler.make_timer([this] { release_due(); });
  std::deque<HeldMessage> messages_;
  // The total size of `messages_`.
  std::size_t held_bytes_ = 0;
  // True if expire() has been called, so that all commands are released regardless of their time.
  bool must_release_all_ = false;
};

}  // namespace ringhold
