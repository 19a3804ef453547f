// WriteBrake lets a slot migration catch up with clients that change data faster than it can be sent. Until
// it is stopped, the brake alternately holds and releases the shard's writes. After each round that did not
// reduce the backlog, the release gets shorter. So the migration finishes eventually, and no write is held
// for longer than limits::kMoveHoldTime.
//
// Owned by the SlotMigrator, on its loop.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>

#include "common/reactor/scheduler.h"
#include "dataserver/shard/local_shard.h"

namespace ringhold {

class WriteBrake {
 public:
  // `bytes_left` returns how much the migration still has to send. It is called only between start() and
  // stop().
  WriteBrake(Scheduler& scheduler, LocalShard& shard, std::function<std::size_t()> bytes_left);

  // Does nothing if the brake is already on.
  void start();
  void stop();
  bool is_on() const { return toggle_timer_->active(); }

 private:
  void on_timer();

  LocalShard& shard_;
  std::function<std::size_t()> bytes_left_;
  // Switches between holding writes and letting them through.
  std::unique_ptr<Timer> toggle_timer_;
  // How long writes are let through between two holds.
  std::chrono::microseconds release_time_{};
  // The number of bytes that were left to send when writes were last released.
  std::optional<std::size_t> bytes_left_after_hold_;
};

}  // namespace ringhold
