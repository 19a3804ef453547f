// WriteBrake: lets a copy catch up with clients that change more than it can send. It holds the shard's
// writes and releases them in turn, until it is stopped. A release is shorter after each round that has
// gained nothing, so the copy wins in the end, and no write is held for longer than limits::kMoveHoldTime.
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
  // `bytes_left`: what the copy still has to send. It is called between start() and stop().
  WriteBrake(Scheduler& scheduler, LocalShard& shard, std::function<std::size_t()> bytes_left);

  // Does nothing if it is on.
  void start();
  void stop();
  bool is_on() const { return timer_->active(); }

 private:
  void on_timer();

  LocalShard& shard_;
  std::function<std::size_t()> bytes_left_;
  std::unique_ptr<Timer> timer_;
  std::chrono::microseconds release_time_{};
  std::optional<std::size_t> left_after_hold_;  // the last one
};

}  // namespace ringhold
