// The arguments of GEOSEARCH, GEORADIUS and their variants.
#pragma once

#include <functional>
#include <optional>

#include "common/command/effects.h"
#include "common/command/option_reader.h"
#include "common/types/geo_area.h"

namespace ringhold {

Result<geo::Position> parse_geo_position(std::string_view longitude, std::string_view latitude);
// Returns the unit's length in metres.
Result<double> parse_geo_unit(std::string_view unit);

struct GeoSearch : ParsedOptions {
  enum class Order : std::uint8_t { kNone, kNearest, kFarthest };

  geo::Area area;   // For a polygon, the center is not set.
  double unit = 1;  // The length of the unit in metres.
  bool with_distance = false;
  bool with_score = false;
  bool with_position = false;
  Order order = Order::kNone;
  std::int64_t count = 0;  // 0 means no limit.
  // True if ANY was given, so that the search stops at the first `count` matches.
  bool takes_any = false;
  // The destination key of STORE or STOREDIST.
  std::optional<std::string_view> store_at;
  bool stores_distances = false;
};

// Looks up a member of the searched key. Pass an empty function if that key does not exist.
using LocateMember = std::function<std::optional<geo::Position>(std::string_view)>;
GeoSearch parse_geo_search(CommandId id, std::span<const std::string_view> args, ReleaseLevel level,
                           const LocateMember& locate);

// Refines the default effects of a geo search from its options. See CommandRow::effects.
void effects_of_geosearch(const CommandRow& row, std::span<const std::string_view> args, Effects& effects);

}  // namespace ringhold
