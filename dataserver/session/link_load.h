// LinkLoad detects that commands are queuing on a link while their sender sees no progress. This happens
// while large requests are still arriving, or while the link waits for other links to send their replies. The
// server then sends a busy signal on this link. The class does no I/O.
//
// Unsent output does not count as load, because the sender sees replies arrive, and because a flood of
// Pub/Sub messages may never end.
#pragma once

#include <algorithm>
#include <bitset>
#include <utility>

#include "common/base/limits.h"

namespace ringhold {

class LinkLoad {
 public:
  // The state of the link at one tick.
  struct Sample {
    bool has_input = false;  // True if there is unprocessed input, such as an incomplete frame.
    // True if links are paused until unsent replies have left.
    bool awaits_memory = false;
  };

  void record_input() { has_received_ = true; }
  void record_tick(const Sample& now) {
    // On a slow link, several ticks pass between two TLS records of one request.
    const bool has_received = std::exchange(has_received_, false);
    if (has_received && had_input_) grace_ticks_ = kGraceTicks;
    grace_ticks_ = now.has_input ? std::max(grace_ticks_ - 1, 0) : 0;
    had_input_ = now.has_input;
    const bool is_receiving = now.has_input && (has_received || grace_ticks_ > 0);
    busy_ticks_ <<= 1;
    busy_ticks_[0] = is_receiving || now.awaits_memory;
  }
  // Returns true if the link was receiving or waiting for memory in at least half of the recent ticks.
  bool is_saturated() const { return busy_ticks_.count() >= busy_ticks_.size() / 2; }

 private:
  static constexpr int kGraceTicks = limits::kTransferPatience / limits::kHousekeepingInterval;

  // Holds one bit for each recent tick, which is set if the link was receiving or waiting for memory.
  std::bitset<8> busy_ticks_;
  // The number of further ticks for which an incomplete request still counts as arriving.
  int grace_ticks_ = 0;
  // True if there was unprocessed input at the previous tick.
  bool had_input_ = false;
  // True if input has arrived since the previous tick.
  bool has_received_ = false;
};

}  // namespace ringhold
