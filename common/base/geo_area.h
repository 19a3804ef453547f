// Positions and areas on earth.
#pragma once

#include <cmath>
#include <vector>

namespace ringhold::geo {

struct Position {
  double longitude = 0;  // degrees, -180 to 180
  double latitude = 0;   // degrees, up to kLatitudeMax north and south, where Mercator's map is a square
};

inline constexpr double kLongitudeMax = 180;
inline constexpr double kLatitudeMax = 85.05112878;

inline bool is_on_map(const Position& position) {
  return std::fabs(position.longitude) <= kLongitudeMax && std::fabs(position.latitude) <= kLatitudeMax;
}

// What a search covers: a circle, a box whose sides run north and east, or a polygon whose sides are straight
// on the map of longitudes and latitudes. Lengths are in metres.
struct Area {
  Position center;
  bool is_box = false;
  double radius = 0;
  double width = 0;
  double height = 0;
  std::vector<Position> polygon = {};  // empty: it is none
};

}  // namespace ringhold::geo
