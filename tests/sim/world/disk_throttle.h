// DiskThrottle: the time that operations take on a disk with a bandwidth and a number of operations a second.
// It serves them one after the other.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string_view>

#include "common/reactor/clock.h"

namespace ringhold::sim {

struct DiskSpeed {
  std::uint64_t bytes_per_second = 125'000'000;
  std::uint64_t operations_per_second = 3000;
  // Each byte of a snapshot takes as long as this many. The additional time delays no other operation, since
  // the log would have its turns between the pieces of the larger file.
  std::uint64_t snapshot_scale = 1;
};

class DiskThrottle {
 public:
  explicit DiskThrottle(const DiskSpeed& speed) : speed_(speed) {}

  // How long an operation takes that is asked for now. `what` contains its file's name.
  std::chrono::microseconds admit(MonoTime now, std::string_view what, std::uint64_t bytes) {
    free_at_ = std::max(free_at_, now) +
               std::max(time_of(bytes, speed_.bytes_per_second), time_of(1, speed_.operations_per_second));
    if (what.find(".rh") == std::string_view::npos) return free_at_ - now;
    snapshot_bytes_ += bytes;
    return free_at_ - now + time_of(bytes * (speed_.snapshot_scale - 1), speed_.bytes_per_second);
  }
  // Written and read so far.
  std::uint64_t snapshot_bytes() const { return snapshot_bytes_; }

 private:
  static std::chrono::microseconds time_of(std::uint64_t count, std::uint64_t per_second) {
    return std::chrono::microseconds(count * 1'000'000 / per_second);
  }

  DiskSpeed speed_;
  MonoTime free_at_;
  std::uint64_t snapshot_bytes_ = 0;
};

}  // namespace ringhold::sim
