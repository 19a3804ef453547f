// Positions and areas on earth.
#pragma once

#include <cmath>
#include <vector>

namespace ringhold::geo {

struct Position {
  double longitude = 0;  // In degrees, from -180 to 180.
  // In degrees, up to kLatitudeMax north or south. At that limit the Mercator map is square.
  double latitude = 0;
};

inline constexpr double kLongitudeMax = 180;
inline constexpr double kLatitudeMax = 85.05112878;

inline bool is_on_map(const Position& position) {
  return std::fabs(position.longitude) <= kLongitudeMax && std::fabs(position.latitude) <= kLatitudeMax;
}

// The area that a search covers: a circle, a box that is aligned with north and east, or a polygon whose
// sides are straight lines in longitude and latitude. Lengths are in metres.
struct Area {
  Position center;
  bool is_box = false;
  double radius = 0;
  double width = 0;
  double height = 0;
  std::vector<Position> polygon = {};  // Empty unless the area is a polygon.
};

}  // namespace ringhold::geo
