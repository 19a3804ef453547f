// LinkLoad: finds out whether commands queue on a link without their sender seeing any progress: large
// requests are still arriving, or the link waits until other links have sent their replies. The server then
// says on this link that it is busy. Pure.
//
// Unsent output does not count. The sender sees replies arrive, and a flood of messages may never end.
#pragma once

#include <bitset>
#include <utility>

namespace ringhold {

class LinkLoad {
 public:
  struct Sample {
    bool has_input = false;  // such as the beginning of a frame
    bool awaits_memory = false;
  };

  void record_input() { has_received_ = true; }
  void record_tick(const Sample& now) {
    const bool is_receiving = std::exchange(has_received_, false) && now.has_input;
    occupied_ <<= 1;
    occupied_[0] = is_receiving || now.awaits_memory;
  }
  bool is_saturated() const { return occupied_.count() >= occupied_.size() / 2; }

 private:
  std::bitset<8> occupied_;  // at the last ticks
  bool has_received_ = false;
};

}  // namespace ringhold
