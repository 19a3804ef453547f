// ReplyGathering: sends the replies to all commands from one socket read in a single write, as Redis does.
//
// A client that has sent several commands at once, and nothing since, is waiting for all their replies. So
// the first replies stay in the output buffer while others are outstanding, up to a size and a time
// (limits::kGatheredRepliesBytesMax and kGatheredRepliesTimeMax). A RespSession owns the object.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "common/base/limits.h"
#include "common/reactor/world.h"

namespace ringhold {

class ReplyGathering {
 public:
  // `on_timeout` must flush the output.
  ReplyGathering(Scheduler& scheduler, std::function<void()> on_timeout)
      : scheduler_(scheduler), on_timeout_(std::move(on_timeout)) {}

  // Called when input arrives from a client that has no outstanding replies. `received` is the total number
  // of bytes that the client has sent.
  void begin(std::uint64_t received) { received_at_begin_ = received; }
  // From now until the next begin(), each reply is sent as soon as it is ready.
  void end() {
    received_at_begin_ = 0;
    if (flush_timer_ != nullptr) flush_timer_->stop();
  }
  // Called while further replies are outstanding. Returns true if the `output_bytes` of finished replies
  // should stay in the output buffer.
  bool holds(std::uint64_t received, std::size_t output_bytes) {
    if (received != received_at_begin_ || output_bytes >= limits::kGatheredRepliesBytesMax) end();
    if (received_at_begin_ == 0) return false;
    if (output_bytes == 0) return true;
    if (flush_timer_ == nullptr) {
      flush_timer_ = scheduler_.make_timer([this] {
        end();
        on_timeout_();
      });
    }
    if (!flush_timer_->active()) flush_timer_->start(limits::kGatheredRepliesTimeMax);
    return true;
  }

 private:
  Scheduler& scheduler_;
  std::function<void()> on_timeout_;
  std::unique_ptr<Timer> flush_timer_;  // Null until replies are first held.
  std::uint64_t received_at_begin_ =
      0;  // The number of input bytes that was passed to begin(), or 0 after end().
};

}  // namespace ringhold
