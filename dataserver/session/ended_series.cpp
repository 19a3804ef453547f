#include "dataserver/session/ended_series.h"

#include <algorithm>

#include "common/base/bug.h"
#include "common/base/limits.h"

namespace ringhold {

std::optional<ReplyStatus> EndedSeries::check(const Command& command, bool ends_series) {
  if (command.number >= next_cleanup_at_) forget_old_series(command.number);
  auto found = ended_.find({command.client, command.series});
  if (found != ended_.end() && found->second.first < command.number && !broken("late-series-goes-on")) {
    found->second.last = std::max(found->second.last, command.number);
    return ReplyStatus::kSeriesEnded;
  }
  if (!ends_series) return std::nullopt;
  // A command that has waited for the log may be found late only after a newer command of its client has been
  // sent back.
  ReturnedRange& span = ended_[{command.client, command.series}];
  span = {command.number, std::max(span.last, command.number)};
  return ReplyStatus::kLateEndsSeries;
}

// A sender has at most `in_flight_max` commands in flight on one link. If an entry's last command is older
// than that, the sender has received its reply, and has switched to a new `series` number.
void EndedSeries::forget_old_series(std::uint64_t number) {
  const std::uint64_t in_flight_max = limits::kUpstreamQueueRequestsMax + limits::run_commands_max;
  std::erase_if(ended_, [&](const auto& one) { return one.second.last + in_flight_max < number; });
  next_cleanup_at_ = number + in_flight_max;
}

}  // namespace ringhold
