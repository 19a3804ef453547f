#include "common/command/geo_options.h"

#include <fmt/format.h>

#include "common/base/limits.h"
#include "common/base/old_levels.h"
#include "common/command/error_text.h"
#include "common/command/zset_options.h"

namespace ringhold {

namespace {

class GeoSearchReader : OptionReader {
 public:
  GeoSearchReader(CommandId id, std::span<const std::string_view> args, ReleaseLevel level,
                  const LocateMember& locate, GeoSearch& search)
      : OptionReader(args, level, search), id_(id), locate_(locate), search_(search) {}

  void read() {
    const std::string_view command = next();
    if (id_ == CommandId::kGeosearchstore) search_.store_at = next();
    next();  // Skip the searched key.
    if (id_ == CommandId::kGeoradius || id_ == CommandId::kGeoradiusRo) {
      read_center();
      read_radius();
    } else if (!is_search()) {
      read_member();
      // Redis does not check the radius if the key is missing.
      locate_ ? read_radius() : void(next(2));
    }
    while (has_more()) {
      if (!take_flag()) read_option();
    }
    check_combination(command);
  }

 private:
  bool is_search() const { return id_ == CommandId::kGeosearch || id_ == CommandId::kGeosearchstore; }

  bool take_flag() {
    if (take_keyword("withdist")) return search_.with_distance = true;
    if (take_keyword("withhash")) return search_.with_score = true;
    if (take_keyword("withcoord")) return search_.with_position = true;
    if (take_keyword("any")) return search_.takes_any = true;
    if (id_ == CommandId::kGeosearchstore && take_keyword("storedist"))
      return search_.stores_distances = true;
    const bool ascends = take_keyword("asc");
    if (!ascends && !take_keyword("desc")) return false;
    search_.order = ascends ? GeoSearch::Order::kNearest : GeoSearch::Order::kFarthest;
    return true;
  }

  void read_option() {
    if (take_keyword("count", 1)) return read_count();
    if (is_search() && search_.area.polygon.empty()) return read_area();
    if (id_ != CommandId::kGeoradius && id_ != CommandId::kGeoradiusbymember) return fail(errors::kSyntax);
    search_.stores_distances = take_keyword("storedist", 1);
    if (!search_.stores_distances && !take_keyword("store", 1)) return fail(errors::kSyntax);
    search_.store_at = next();
  }

  void read_area() {
    if (!has_position_ && take_keyword("frommember", 1)) return read_member();
    if (!has_member_ && take_keyword("fromlonlat", 2)) return read_center();
    if (!search_.area.is_box && take_keyword("byradius", 2)) return read_radius();
    if (!has_radius_ && take_keyword("bybox", 3)) return read_box();
    const bool is_first = !has_position_ && !has_member_ && !has_radius_ && !search_.area.is_box;
    take_keyword("bypolygon", 1, kLevelOfRedis88) && is_first ? read_polygon() : fail(errors::kSyntax);
  }

  void read_count() {
    const auto count = parse_int64(next());
    if (!count || *count < 1) return fail(count ? "ERR COUNT must be > 0" : errors::kNotInteger);
    search_.count = *count;
  }

  void read_position(geo::Position& position) {
    const auto words = next(2);
    const auto given = parse_geo_position(words[0], words[1]);
    if (!given) return fail(given.error().message);
    position = *given;
  }

  void read_center() {
    has_position_ = true;
    read_position(search_.area.center);
  }

  void read_member() {
    has_member_ = true;
    const std::string_view member = next();
    const auto position = locate_ ? locate_(member) : geo::Position();
    if (!position) return fail("ERR could not decode requested zset member");
    search_.area.center = *position;
  }

  void read_unit() {
    const auto unit = parse_geo_unit(next());
    if (!unit) return fail(unit.error().message);
    search_.unit = *unit;
  }

  void read_radius() {
    has_radius_ = true;
    const auto radius = parse_score(next());
    if (!radius) return fail("ERR need numeric radius");
    if (*radius < 0) return fail("ERR radius cannot be negative");
    read_unit();
    search_.area.radius = *radius * search_.unit;
  }

  void read_box() {
    search_.area.is_box = true;
    const auto width = parse_score(next());
    const auto height = parse_score(next());
    if (!width || !height) return fail(width ? "ERR need numeric height" : "ERR need numeric width");
    if (*width < 0 || *height < 0) return fail("ERR height or width cannot be negative");
    read_unit();
    search_.area.width = *width * search_.unit;
    search_.area.height = *height * search_.unit;
  }

  void read_polygon() {
    const auto count = parse_int64(next());
    if (!count) return fail("ERR invalid number of vertices");
    const auto vertices = static_cast<std::size_t>(*count);
    if (*count < 3 || vertices > left() / 2)
      return fail("ERR GEOSEARCH BYPOLYGON must have at least 3 vertices");
    if (vertices > limits::kPolygonVerticesMax)
      return fail(
          fmt::format("ERR GEOSEARCH BYPOLYGON may have at most {} vertices", limits::kPolygonVerticesMax));
    search_.area.polygon.resize(vertices);
    for (geo::Position& vertex : search_.area.polygon) read_position(vertex);
  }

  void check_combination(std::string_view command) {
    if (search_.store_at && (search_.with_distance || search_.with_score || search_.with_position))
      fail(fmt::format("ERR {} is not compatible with WITHDIST, WITHHASH and WITHCOORD options",
                       is_search() ? "GEOSEARCHSTORE" : "STORE option in GEORADIUS"));
    const bool needs_area = is_search() && search_.area.polygon.empty();
    if (needs_area && !has_member_ && !has_position_)
      fail(fmt::format("ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for {}", command));
    if (needs_area && !has_radius_ && !search_.area.is_box)
      fail(fmt::format("ERR exactly one of BYRADIUS and BYBOX can be specified for {}", command));
    if (search_.takes_any && search_.count == 0) fail("ERR the ANY argument requires COUNT argument");
  }

  CommandId id_;
  const LocateMember& locate_;
  GeoSearch& search_;
  bool has_member_ = false;
  bool has_position_ = false;
  bool has_radius_ = false;
};

}  // namespace

Result<geo::Position> parse_geo_position(std::string_view longitude, std::string_view latitude) {
  const auto x = parse_score(longitude);
  const auto y = parse_score(latitude);
  if (!x || !y) return Error{std::string(errors::kNotFloat)};
  if (geo::is_on_map({*x, *y})) return geo::Position{*x, *y};
  return Error{"ERR invalid longitude,latitude pair " + std::to_string(*x) + "," + std::to_string(*y)};
}

Result<double> parse_geo_unit(std::string_view unit) {
  if (is_keyword(unit, "m")) return 1.0;
  if (is_keyword(unit, "km")) return 1000.0;
  if (is_keyword(unit, "ft")) return 0.3048;
  if (is_keyword(unit, "mi")) return 1609.34;
  return Error{"ERR unsupported unit provided. please use M, KM, FT, MI"};
}

GeoSearch parse_geo_search(CommandId id, std::span<const std::string_view> args, ReleaseLevel level,
                           const LocateMember& locate) {
  GeoSearch search;
  GeoSearchReader(id, args, level, locate, search).read();
  return search;
}

void effects_of_geosearch(const CommandRow& row, std::span<const std::string_view> args, Effects& effects) {
  if (has_keyword(args, "bypolygon"))
    effects.level = std::max(row.level, parse_geo_search(row.id, args, kOwnLevel, {}).level);
}

}  // namespace ringhold
