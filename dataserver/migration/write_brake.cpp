#include "dataserver/migration/write_brake.h"

#include <algorithm>
#include <utility>

#include "dataserver/migration/limits.h"

namespace ringhold {

WriteBrake::WriteBrake(Scheduler& scheduler, LocalShard& shard, std::function<std::size_t()> bytes_left)
    : shard_(shard),
      bytes_left_(std::move(bytes_left)),
      toggle_timer_(scheduler.make_timer([this] { on_timer(); })) {}

void WriteBrake::start() {
  if (is_on()) return;
  release_time_ = limits::kMoveReleaseTime;
  bytes_left_after_hold_.reset();
  toggle_timer_->start(limits::kMoveHoldTime);
  shard_.hold_writes(true);
}

void WriteBrake::stop() {
  toggle_timer_->stop();
  shard_.hold_writes(false);
}

void WriteBrake::on_timer() {
  constexpr std::chrono::microseconds kReleaseTimeMin{1000};
  const bool holds = !shard_.holds_writes();
  if (!holds) {
    const std::size_t left = bytes_left_();
    if (bytes_left_after_hold_ && left >= *bytes_left_after_hold_)
      release_time_ = std::max(release_time_ / 2, kReleaseTimeMin);
    bytes_left_after_hold_ = left;
  }
  toggle_timer_->start(holds ? limits::kMoveHoldTime : release_time_);
  shard_.hold_writes(holds);
}

}  // namespace ringhold
