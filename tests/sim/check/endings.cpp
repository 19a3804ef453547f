#include "tests/sim/check/endings.h"

#include <fmt/format.h>

#include <utility>

namespace ringhold::sim {

std::string Endings::observe(MonoTime now, std::span<const Activity> under_way) {
  const std::map<std::string, MonoTime> before = std::exchange(since_, {});
  std::string overdue;
  for (const Activity& activity : under_way) {
    const auto known = before.find(activity.name);
    const MonoTime since = known == before.end() ? now : known->second;
    since_[activity.name] = since;
    if (overdue.empty() && now - since > activity.time_max)
      overdue = fmt::format("{} has not ended within {} ms", activity.name, activity.time_max.count());
  }
  return overdue;
}

}  // namespace ringhold::sim
