// The progress of long work, as text for operators.
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstdint>
#include <string>

namespace ringhold::raft_io {

// In any one unit.
struct WorkDone {
  std::uint64_t from = 0;  // when `took` began
  std::uint64_t done = 0;
  std::uint64_t total = 0;
  std::chrono::microseconds took{0};
};

// "25%, about 90 s left"; without the time while there is no rate to go by.
inline std::string describe_time_left(const WorkDone& work) {
  const std::uint64_t done = std::min(work.done, work.total);
  const std::uint64_t percent = 100 * done / std::max<std::uint64_t>(work.total, 1);
  if (done <= work.from) return fmt::format("{}%", percent);
  const double left_s = std::chrono::duration<double>(work.took).count() *
                        static_cast<double>(work.total - done) / static_cast<double>(done - work.from);
  return fmt::format("{}%, about {:.0f} s left", percent, std::ceil(left_s));
}

}  // namespace ringhold::raft_io
