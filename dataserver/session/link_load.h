// LinkLoad: finds out whether commands queue on a link without their sender seeing any progress: large
// requests are still arriving, or the link waits until other links have sent their replies. The server then
// says on this link that it is busy. Pure.
//
// Unsent output does not count. The sender sees replies arrive, and a flood of messages may never end.
#pragma once

#include <algorithm>
#include <bitset>
#include <utility>

#include "common/base/limits.h"

namespace ringhold {

class LinkLoad {
 public:
  struct Sample {
    bool has_input = false;  // such as the beginning of a frame
    bool awaits_memory = false;
  };

  void record_input() { has_received_ = true; }
  void record_tick(const Sample& now) {
    // On a slow link, several ticks pass between two TLS records of one request.
    const bool has_received = std::exchange(has_received_, false);
    if (has_received && had_input_) patient_ticks_ = kPatientTicks;
    patient_ticks_ = now.has_input ? std::max(patient_ticks_ - 1, 0) : 0;
    had_input_ = now.has_input;
    const bool is_receiving = now.has_input && (has_received || patient_ticks_ > 0);
    occupied_ <<= 1;
    occupied_[0] = is_receiving || now.awaits_memory;
  }
  bool is_saturated() const { return occupied_.count() >= occupied_.size() / 2; }

 private:
  static constexpr int kPatientTicks = limits::kTransferPatience / limits::kHousekeepingInterval;

  std::bitset<8> occupied_;  // at the last ticks
  int patient_ticks_ = 0;    // for how long an incomplete request still counts as arriving
  bool had_input_ = false;   // at the last tick
  bool has_received_ = false;
};

}  // namespace ringhold
