// Formats the progress of long-running work for operators.
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstdint>
#include <string>

namespace ringhold::raft_io {

// The amounts may be in any unit, as long as all use the same unit.
struct WorkProgress {
  std::uint64_t from = 0;  // The value of `done` when the measurement of `took` began.
  std::uint64_t done = 0;
  std::uint64_t total = 0;
  std::chrono::microseconds took{0};
};

// Returns text such as "25%, about 90 s left". The time is omitted until a rate can be computed.
inline std::string describe_time_left(const WorkProgress& work) {
  const std::uint64_t done = std::min(work.done, work.total);
  const std::uint64_t percent = 100 * done / std::max<std::uint64_t>(work.total, 1);
  if (done <= work.from) return fmt::format("{}%", percent);
  const double left_s = std::chrono::duration<double>(work.took).count() *
                        static_cast<double>(work.total - done) / static_cast<double>(done - work.from);
  return fmt::format("{}%, about {:.0f} s left", percent, std::ceil(left_s));
}

}  // namespace ringhold::raft_io
