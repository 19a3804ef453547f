// Implements Geometry as a template over the trigonometric functions (PortableMath or the C library). All
// arithmetic that a compiler could fuse is inside the template, because its two instances are compiled with
// different options.
#pragma once

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <numbers>

#include "dataserver/store/types/zset/geo_grid.h"

namespace ringhold::geo {

// Returns the Geometry that is used below kLevelOfPortableMath.
const Geometry& geometry_of_libm();

template <typename Math>
class Formulas final : public Geometry {
 public:
  Position center_of(const std::vector<Position>& polygon) const override {
    double x = 0;
    double y = 0;
    double z = 0;
    for (const Position& corner : polygon) {
      x += Math::cos(radians(corner.latitude)) * Math::cos(radians(corner.longitude));
      y += Math::cos(radians(corner.latitude)) * Math::sin(radians(corner.longitude));
      z += Math::sin(radians(corner.latitude));
    }
    return {degrees(Math::atan2(y, x)), degrees(Math::atan2(z, std::sqrt(x * x + y * y)))};
  }

  Position position_of(double score) const override {
    const auto bits = static_cast<std::uint64_t>(score);
    const Square field{gather(bits >> 1U), gather(bits), kStepsMax};
    return {std::clamp((field.west() + field.east()) / 2, -kLongitudeMax, kLongitudeMax),
            std::clamp((field.south() + field.north()) / 2, -kLatitudeMax, kLatitudeMax)};
  }

  double distance(const Position& from, const Position& to) const override {
    const double across = Math::sin((radians(to.longitude) - radians(from.longitude)) / 2);
    if (across == 0) return latitude_distance(from.latitude, to.latitude);
    const double from_latitude = radians(from.latitude);
    const double to_latitude = radians(to.latitude);
    const double along = Math::sin((to_latitude - from_latitude) / 2);
    const double haversine =
        along * along + Math::cos(from_latitude) * Math::cos(to_latitude) * across * across;
    return 2.0 * kEarthRadius * Math::asin(std::sqrt(haversine));
  }

  std::optional<double> reach(const Area& area, const Position& position) const override {
    if (!area.polygon.empty())
      return is_within(area.polygon, position) ? std::optional(distance(area.center, position))
                                               : std::nullopt;
    if (area.is_box) {
      if (latitude_distance(position.latitude, area.center.latitude) > area.height / 2) return std::nullopt;
      const Position beside{area.center.longitude, position.latitude};
      if (distance(position, beside) > area.width / 2) return std::nullopt;
      return distance(area.center, position);
    }
    const double metres = distance(area.center, position);
    return metres <= area.radius ? std::optional(metres) : std::nullopt;
  }

  std::vector<ScoreRange> scores_near(const Area& area) const override {
    const Bounds bounds = bounds_of(area);
    int steps = steps_for(reach_of(area, bounds), area.center.latitude);
    Square middle = Square::around(area.center, steps);
    if (steps > 1 && is_too_fine(middle, bounds)) middle = Square::around(area.center, --steps);
    // Find out in which directions the area extends beyond the middle square. In a very coarse grid, all
    // squares are searched.
    const bool is_coarse = steps < 2;
    const bool north = is_coarse || middle.north() <= bounds.latitudes.max;
    const bool south = is_coarse || middle.south() >= bounds.latitudes.min;
    const bool east = is_coarse || middle.east() <= bounds.longitudes.max;
    const bool west = is_coarse || middle.west() >= bounds.longitudes.min;
    struct Neighbour {
      int columns;
      int rows;
      bool is_needed;
    };
    const std::array<Neighbour, 9> neighbours = {{{0, 0, true},
                                                  {0, 1, north},
                                                  {0, -1, south},
                                                  {1, 0, east},
                                                  {-1, 0, west},
                                                  {1, 1, north && east},
                                                  {-1, 1, north && west},
                                                  {1, -1, south && east},
                                                  {-1, -1, south && west}}};
    std::vector<ScoreRange> ranges;
    std::optional<Square> last;
    for (const Neighbour& neighbour : neighbours) {
      const Square square = middle.next(neighbour.columns, neighbour.rows);
      // In a coarse grid, two neighbours may be the same square.
      if (!neighbour.is_needed || last == square) continue;
      ranges.push_back(square.scores());
      last = square;
    }
    return ranges;
  }

 private:
  static constexpr double kEarthRadius = 6372797.560856;  // The radius of the earth, in metres.
  static constexpr double kHalfEquator = 20037726.37;     // Half the width of the Mercator map, in metres.

  static double radians(double angle) { return angle * (std::numbers::pi / 180.0); }

  static double degrees(double angle) { return angle / (std::numbers::pi / 180.0); }

  static double edge_in(const Span& span, std::uint64_t index, int steps) {
    const auto fields = static_cast<double>(std::uint64_t{1} << static_cast<unsigned>(steps));
    return span.min + static_cast<double>(index) / fields * (span.max - span.min);
  }

  // A square of the grid with 2^steps columns and rows.
  struct Square {
    std::uint64_t column = 0;
    std::uint64_t row = 0;
    int steps = kStepsMax;

    static Square around(const Position& position, int steps) {
      return {index_in(kLongitudes, position.longitude, steps),
              index_in(kLatitudes, position.latitude, steps), steps};
    }
    std::uint64_t bits() const { return spread(row) | spread(column) << 1U; }
    // The grid wraps around, so the first column follows the last. Positions exactly on the map's eastern or
    // northern edge are in an extra column or row, which is kept unless the step moves along that axis.
    Square next(int columns, int rows) const { return {moved(column, columns), moved(row, rows), steps}; }
    double west() const { return edge_in(kLongitudes, column, steps); }
    double east() const { return edge_in(kLongitudes, column + 1, steps); }
    double south() const { return edge_in(kLatitudes, row, steps); }
    double north() const { return edge_in(kLatitudes, row + 1, steps); }
    ScoreRange scores() const {
      const auto shift = 2 * static_cast<unsigned>(kStepsMax - steps);
      return {.min = static_cast<double>(bits() << shift),
              .max = static_cast<double>((bits() + 1) << shift),
              .max_open = true};
    }
    bool operator==(const Square&) const = default;

   private:
    std::uint64_t moved(std::uint64_t index, int by) const {
      const std::uint64_t mask = (std::uint64_t{1} << static_cast<unsigned>(steps)) - 1;
      return by == 0 ? index : (index + static_cast<std::uint64_t>(by)) & mask;
    }
  };

  static double latitude_distance(double from, double to) {
    return kEarthRadius * std::fabs(radians(to) - radians(from));
  }

  // Returns the finest grid in which nine squares usually cover the area.
  static int steps_for(double metres, double latitude) {
    if (metres == 0) return kStepsMax;
    int steps = 1;
    while (metres < kHalfEquator) {
      metres *= 2;
      ++steps;
    }
    steps -= 2;
    // Squares are narrower near the poles, so use a coarser grid there.
    if (std::fabs(latitude) > 66) --steps;
    if (std::fabs(latitude) > 80) --steps;
    return std::clamp(steps, 1, kStepsMax);
  }

  // The bounding box of an area.
  struct Bounds {
    Span longitudes;
    Span latitudes;
  };

  static Bounds bounds_of(const Area& area) {
    if (!area.polygon.empty()) {
      const auto [west, east] = std::ranges::minmax(area.polygon, {}, &Position::longitude);
      const auto [south, north] = std::ranges::minmax(area.polygon, {}, &Position::latitude);
      return {{west.longitude, east.longitude}, {south.latitude, north.latitude}};
    }
    const double half_height = area.is_box ? area.height / 2 : area.radius;
    const double half_width = area.is_box ? area.width / 2 : area.radius;
    const Position& center = area.center;
    const double up = degrees(half_height / kEarthRadius);
    // Use the latitude that is farthest from the equator, where a metre spans the most longitude.
    const double farthest = center.latitude < 0 ? center.latitude - up : center.latitude + up;
    const double aside = degrees(half_width / kEarthRadius / Math::cos(radians(farthest)));
    return {{center.longitude - aside, center.longitude + aside},
            {center.latitude - up, center.latitude + up}};
  }

  // Returns true if the squares next to `middle` do not cover the area.
  static bool is_too_fine(const Square& middle, const Bounds& bounds) {
    return middle.next(0, 1).north() < bounds.latitudes.max ||
           middle.next(0, -1).south() > bounds.latitudes.min ||
           middle.next(1, 0).east() < bounds.longitudes.max ||
           middle.next(-1, 0).west() > bounds.longitudes.min;
  }

  // Uses ray casting: the position is inside if a line from it to the east crosses an odd number of sides.
  static bool is_within(const std::vector<Position>& polygon, const Position& position) {
    bool is_inside = false;
    const Position* from = &polygon.back();
    for (const Position& to : polygon) {
      const bool spans = (to.latitude > position.latitude) != (from->latitude > position.latitude);
      if (spans && position.longitude < (from->longitude - to.longitude) * (position.latitude - to.latitude) /
                                                (from->latitude - to.latitude) +
                                            to.longitude)
        is_inside = !is_inside;
      from = &to;
    }
    return is_inside;
  }

  // Returns the distance from the area's center to its farthest corner.
  double reach_of(const Area& area, const Bounds& bounds) const {
    if (area.is_box)
      return std::sqrt(area.width / 2 * (area.width / 2) + area.height / 2 * (area.height / 2));
    if (area.polygon.empty()) return area.radius;
    double farthest = 0;
    for (const double longitude : {bounds.longitudes.min, bounds.longitudes.max}) {
      for (const double latitude : {bounds.latitudes.min, bounds.latitudes.max})
        farthest = std::max(farthest, distance(area.center, {longitude, latitude}));
    }
    return farthest;
  }
};

}  // namespace ringhold::geo
