#include "common/status/leader_zones.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "common/base/limits.h"
#include "common/base/text.h"

namespace ringhold {

bool is_zone_name(std::string_view name) {
  const auto is_plain = [](char c) { return c >= ' ' && c <= '~' && c != '\\'; };
  return name.size() <= limits::kZoneNameBytesMax && std::ranges::all_of(name, is_plain);
}

Result<LeaderZones> LeaderZones::parse(std::string_view text) {
  LeaderZones zones;
  if (trim_blanks(text).empty()) return zones;
  if (std::cmp_greater_equal(std::count(text.begin(), text.end(), ','), kZonesMax))
    return Error{fmt::format("name at most {} zones", kZonesMax)};
  for (const std::string_view part : split_at(text, ',')) {
    const std::string_view name = trim_blanks(part);
    if (name.empty() || !is_zone_name(name))
      return Error{fmt::format("write zones as in east,west, each with 1 to {} printable characters",
                               limits::kZoneNameBytesMax)};
    if (zones.rank_of(name) != kLastRank) return Error{fmt::format("zone {} is named twice", name)};
    zones.names_.emplace_back(name);
  }
  return zones;
}

std::string LeaderZones::text() const {
  return fmt::format("{}", fmt::join(names_, ","));
}

std::size_t LeaderZones::rank_of(std::string_view zone) const {
  const auto found = std::find(names_.begin(), names_.end(), zone);
  return found == names_.end() ? kLastRank : static_cast<std::size_t>(found - names_.begin());
}

}  // namespace ringhold
