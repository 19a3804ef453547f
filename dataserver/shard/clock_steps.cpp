#include "dataserver/shard/clock_steps.h"

#include <cstdlib>

#include "dataserver/shard/limits.h"

namespace ringhold {

std::optional<TimeStep> ClockSteps::on_reading(const Reading& now) {
  constexpr UnixMs kSkewMs = limits::kClockSkewMax.count();
  const auto continued = [&now](const Reading& from) {
    return from.time + (now.at - from.at) / std::chrono::milliseconds(1);
  };
  const UnixMs jumped = last_reading_ ? now.time - continued(*last_reading_) : 0;
  if (jumped > kSkewMs) last_jump_ = Jump{*last_reading_, last_reading_->time + jumped - 1};
  last_reading_ = now;
  if (now.time - now.wall <= kSkewMs) {
    behind_since_.reset();
    return std::nullopt;
  }
  if (last_jump_ && std::abs(now.wall - continued(last_jump_->before)) <= kSkewMs)
    return TimeStep{now.time, now.wall, last_jump_->wall_after_jump};
  if (!behind_since_) behind_since_ = now.at;
  if (now.at - *behind_since_ < limits::kClockBehindTimeout) return std::nullopt;
  return TimeStep{now.time, now.wall};
}

}  // namespace ringhold
