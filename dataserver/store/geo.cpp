#include "dataserver/store/geo.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <numbers>

namespace ringhold::geo {

namespace {

constexpr double kEarthRadius = 6372797.560856;  // metres
constexpr double kHalfEquator = 20037726.37;     // of Mercator's map, in metres
constexpr int kStepsMax = 26;

struct Span {
  double min;
  double max;
};
constexpr Span kLongitudes{-kLongitudeMax, kLongitudeMax};
constexpr Span kLatitudes{-kLatitudeMax, kLatitudeMax};
constexpr Span kAllLatitudes{-90, 90};

double radians(double degrees) {
  return degrees * (std::numbers::pi / 180.0);
}

double degrees(double radians) {
  return radians / (std::numbers::pi / 180.0);
}

// Puts a zero behind each bit.
std::uint64_t spread(std::uint64_t bits) {
  bits = (bits | bits << 16U) & 0x0000FFFF0000FFFFU;
  bits = (bits | bits << 8U) & 0x00FF00FF00FF00FFU;
  bits = (bits | bits << 4U) & 0x0F0F0F0F0F0F0F0FU;
  bits = (bits | bits << 2U) & 0x3333333333333333U;
  return (bits | bits << 1U) & 0x5555555555555555U;
}

// Takes every second bit.
std::uint64_t gather(std::uint64_t bits) {
  bits &= 0x5555555555555555U;
  bits = (bits | bits >> 1U) & 0x3333333333333333U;
  bits = (bits | bits >> 2U) & 0x0F0F0F0F0F0F0F0FU;
  bits = (bits | bits >> 4U) & 0x00FF00FF00FF00FFU;
  bits = (bits | bits >> 8U) & 0x0000FFFF0000FFFFU;
  return (bits | bits >> 16U) & 0x00000000FFFFFFFFU;
}

std::uint64_t index_in(const Span& span, double degrees, int steps) {
  const double part = (degrees - span.min) / (span.max - span.min);
  return static_cast<std::uint32_t>(part *
                                    static_cast<double>(std::uint64_t{1} << static_cast<unsigned>(steps)));
}

double edge_in(const Span& span, std::uint64_t index, int steps) {
  const auto fields = static_cast<double>(std::uint64_t{1} << static_cast<unsigned>(steps));
  return span.min + static_cast<double>(index) / fields * (span.max - span.min);
}

// A square of the grid with 2^steps columns and rows.
struct Square {
  std::uint64_t column = 0;
  std::uint64_t row = 0;
  int steps = kStepsMax;

  static Square around(const Position& position, int steps) {
    return {index_in(kLongitudes, position.longitude, steps), index_in(kLatitudes, position.latitude, steps),
            steps};
  }
  std::uint64_t bits() const { return spread(row) | spread(column) << 1U; }
  // The grid has no end: beyond its last column comes the first one. Positions on the map's eastern and
  // northern edges are in a column and a row of their own, though, and only a step aside leaves it.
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

double latitude_distance(double from, double to) {
  return kEarthRadius * std::fabs(radians(to) - radians(from));
}

// How fine the grid may be so that nine squares cover the area, as a rule.
int steps_for(double metres, double latitude) {
  if (metres == 0) return kStepsMax;
  int steps = 1;
  while (metres < kHalfEquator) {
    metres *= 2;
    ++steps;
  }
  steps -= 2;
  // Squares are narrower there.
  if (std::fabs(latitude) > 66) --steps;
  if (std::fabs(latitude) > 80) --steps;
  return std::clamp(steps, 1, kStepsMax);
}

// The box around an area.
struct Bounds {
  Span longitudes;
  Span latitudes;
};

Bounds bounds_of(const Area& area) {
  if (!area.polygon.empty()) {
    const auto [west, east] = std::ranges::minmax(area.polygon, {}, &Position::longitude);
    const auto [south, north] = std::ranges::minmax(area.polygon, {}, &Position::latitude);
    return {{west.longitude, east.longitude}, {south.latitude, north.latitude}};
  }
  const double half_height = area.is_box ? area.height / 2 : area.radius;
  const double half_width = area.is_box ? area.width / 2 : area.radius;
  const Position& center = area.center;
  const double up = degrees(half_height / kEarthRadius);
  // Where the circles of latitude are shortest.
  const double farthest = center.latitude < 0 ? center.latitude - up : center.latitude + up;
  const double aside = degrees(half_width / kEarthRadius / std::cos(radians(farthest)));
  return {{center.longitude - aside, center.longitude + aside}, {center.latitude - up, center.latitude + up}};
}

// Whether the squares beside `middle` end before the area does.
bool is_too_fine(const Square& middle, const Bounds& bounds) {
  return middle.next(0, 1).north() < bounds.latitudes.max ||
         middle.next(0, -1).south() > bounds.latitudes.min ||
         middle.next(1, 0).east() < bounds.longitudes.max ||
         middle.next(-1, 0).west() > bounds.longitudes.min;
}

// By how many sides a line from the position to the east crosses.
bool is_within(const std::vector<Position>& polygon, const Position& position) {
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

// From the center to the farthest corner.
double reach_of(const Area& area, const Bounds& bounds) {
  if (area.is_box) return std::sqrt(area.width / 2 * (area.width / 2) + area.height / 2 * (area.height / 2));
  if (area.polygon.empty()) return area.radius;
  double farthest = 0;
  for (const double longitude : {bounds.longitudes.min, bounds.longitudes.max}) {
    for (const double latitude : {bounds.latitudes.min, bounds.latitudes.max})
      farthest = std::max(farthest, distance(area.center, {longitude, latitude}));
  }
  return farthest;
}

}  // namespace

Position center_of(const std::vector<Position>& polygon) {
  double x = 0;
  double y = 0;
  double z = 0;
  for (const Position& corner : polygon) {
    x += std::cos(radians(corner.latitude)) * std::cos(radians(corner.longitude));
    y += std::cos(radians(corner.latitude)) * std::sin(radians(corner.longitude));
    z += std::sin(radians(corner.latitude));
  }
  return {degrees(std::atan2(y, x)), degrees(std::atan2(z, std::sqrt(x * x + y * y)))};
}

bool is_on_map(const Position& position) {
  return std::fabs(position.longitude) <= kLongitudeMax && std::fabs(position.latitude) <= kLatitudeMax;
}

double score_of(const Position& position) {
  return static_cast<double>(Square::around(position, kStepsMax).bits());
}

Position position_of(double score) {
  const auto bits = static_cast<std::uint64_t>(score);
  const Square field{gather(bits >> 1U), gather(bits), kStepsMax};
  return {std::clamp((field.west() + field.east()) / 2, -kLongitudeMax, kLongitudeMax),
          std::clamp((field.south() + field.north()) / 2, -kLatitudeMax, kLatitudeMax)};
}

std::string name_of(const Position& position) {
  constexpr std::string_view kLetters = "0123456789bcdefghjkmnpqrstuvwxyz";
  constexpr unsigned kBits = 2 * kStepsMax;
  constexpr unsigned kBitsOfLetter = 5;
  const std::uint64_t bits = spread(index_in(kAllLatitudes, position.latitude, kStepsMax)) |
                             spread(index_in(kLongitudes, position.longitude, kStepsMax)) << 1U;
  std::string name;
  for (unsigned taken = kBitsOfLetter; taken <= kBits; taken += kBitsOfLetter)
    name += kLetters[bits >> (kBits - taken) & 0x1FU];
  return name + '0';  // there are not enough bits for an eleventh one
}

double distance(const Position& from, const Position& to) {
  const double across = std::sin((radians(to.longitude) - radians(from.longitude)) / 2);
  if (across == 0) return latitude_distance(from.latitude, to.latitude);
  const double from_latitude = radians(from.latitude);
  const double to_latitude = radians(to.latitude);
  const double along = std::sin((to_latitude - from_latitude) / 2);
  const double haversine = along * along + std::cos(from_latitude) * std::cos(to_latitude) * across * across;
  return 2.0 * kEarthRadius * std::asin(std::sqrt(haversine));
}

std::optional<double> Area::reach(const Position& position) const {
  if (!polygon.empty())
    return is_within(polygon, position) ? std::optional(distance(center, position)) : std::nullopt;
  if (is_box) {
    if (latitude_distance(position.latitude, center.latitude) > height / 2) return std::nullopt;
    const Position beside{center.longitude, position.latitude};
    if (distance(position, beside) > width / 2) return std::nullopt;
    return distance(center, position);
  }
  const double metres = distance(center, position);
  return metres <= radius ? std::optional(metres) : std::nullopt;
}

std::vector<ScoreRange> scores_near(const Area& area) {
  const Bounds bounds = bounds_of(area);
  int steps = steps_for(reach_of(area, bounds), area.center.latitude);
  Square middle = Square::around(area.center, steps);
  if (steps > 1 && is_too_fine(middle, bounds)) middle = Square::around(area.center, --steps);
  // Whether the area reaches beyond the middle. Of a grid this coarse, all squares are looked at.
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

}  // namespace ringhold::geo
