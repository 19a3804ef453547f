#include "dataserver/migration/write_brake.h"

#include <algorithm>
#include <utility>

#include "dataserver/migration/limits.h"

namespace ringhold {

WriteBrake::WriteBrake(Scheduler& scheduler, LocalShard& shard, std::function<std::size_t()> bytes_left)
    : shard_(shard),
      bytes_left_(std::move(bytes_left)),
      timer_(scheduler.make_timer([this] { on_timer(); })) {}

void WriteBrake::start() {
  if (is_on()) return;
  release_time_ = limits::kMoveReleaseTime;
  left_after_hold_.reset();
  timer_->start(limits::kMoveHoldTime);
  shard_.hold_writes(true);
}

void WriteBrake::stop() {
  timer_->stop();
  shard_.hold_writes(false);
}

void WriteBrake::on_timer() {
  constexpr std::chrono::microseconds kReleaseTimeMin{1000};
  const bool holds = !shard_.holds_writes();
  if (!holds) {
    const std::size_t left = bytes_left_();
    if (left_after_hold_ && left >= *left_after_hold_)
      release_time_ = std::max(release_time_ / 2, kReleaseTimeMin);
    left_after_hold_ = left;
  }
  timer_->start(holds ? limits::kMoveHoldTime : release_time_);
  shard_.hold_writes(holds);
}

}  // namespace ringhold
