// Positions on earth as the scores of a sorted set, in Redis's numbers.
//
// The map is a grid of 2^26 columns and rows. A score has 52 bits: those of the row and of the column in
// turn. So the members in any square of a coarser grid, whose side is a power of two, have scores that follow
// each other, and a search looks at nine squares at most.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "common/base/release_level.h"
#include "common/types/geo_area.h"
#include "dataserver/store/types/zset/score_range.h"

namespace ringhold::geo {

// Precondition: is_on_map(position).
double score_of(const Position& position);
// The 11 characters by which other software knows a place (geohash.org).
std::string name_of(const Position& position);

// What depends on rounding, and so on the level of the log.
class Geometry {
 public:
  virtual ~Geometry() = default;

  // The middle of the grid's field.
  virtual Position position_of(double score) const = 0;
  // In metres, on a sphere.
  virtual double distance(const Position& from, const Position& to) const = 0;
  // The distance from the area's center; none if the position is outside.
  virtual std::optional<double> reach(const Area& area, const Position& position) const = 0;
  // The direction of the corners' average from the middle of the earth.
  virtual Position center_of(const std::vector<Position>& polygon) const = 0;
  // The scores that members in the area may have, nearest squares first.
  virtual std::vector<ScoreRange> scores_near(const Area& area) const = 0;
};

// From kLevelOfPortableMath on, its results are the same on every machine.
const Geometry& geometry_at(ReleaseLevel level);

}  // namespace ringhold::geo
