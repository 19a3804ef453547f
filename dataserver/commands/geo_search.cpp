// Searches for members near a place: GEOSEARCH, GEOSEARCHSTORE, and GEORADIUS and its kin, which are older.
#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "common/base/text.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/command_events.h"
#include "dataserver/commands/geo_arguments.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/commands/zset_arguments.h"

namespace ringhold::handlers {

namespace {

// The commands differ in what stands before the options, and in which options there are.
struct Form {
  std::size_t source_at = 1;
  std::size_t options_at = 2;
  bool is_search = false;  // GEOSEARCH, GEOSEARCHSTORE: the area is an option
  bool may_store = false;
};

enum class Order : std::uint8_t { kNone, kNearest, kFarthest };

struct Search {
  geo::Area area;
  double unit = 1;  // in metres
  bool has_center = false;
  bool has_shape = false;
  bool with_distance = false;
  bool with_score = false;
  bool with_position = false;
  Order order = Order::kNone;
  std::int64_t count = 0;  // 0: all
  bool takes_any = false;
  std::optional<std::string_view> store_at;
  bool stores_distances = false;
};

struct Found {
  std::string member;
  double score;
  geo::Position position;
  double distance;  // metres
};

// Reads the arguments, in Redis's order: the first mistake is the one that it tells.
class SearchReader {
 public:
  // `source`: null if there is no such key.
  SearchReader(CommandContext& context, const Form& form, const ZsetView* source)
      : context_(context), args_(context.args), form_(form), source_(source) {}

  // Nullopt after replying with an error.
  std::optional<Search> read() {
    for (at_ = form_.options_at; at_ < args_.size(); ++at_) {
      if (!(take_flag() || take_value() || (form_.is_search && take_area()))) {
        if (!is_answered_) context_.reply.error(errors::kSyntax);
        return std::nullopt;
      }
      if (is_answered_) return std::nullopt;
    }
    const std::string conflict = find_conflict();
    if (!conflict.empty()) return refuse(context_, conflict);
    return search_;
  }

  // Of GEORADIUS and GEORADIUSBYMEMBER; false after replying with an error.
  bool read_center(std::string_view longitude, std::string_view latitude) {
    return keep(position_argument(context_, longitude, latitude));
  }
  // Of a key that does not exist there is nothing to find, wherever that would be.
  bool read_center(std::string_view member) {
    search_.has_center = true;
    if (source_ == nullptr) return true;
    if (const auto score = source_->score(member)) return keep(geometry().position_of(*score));
    return fail("ERR could not decode requested zset member");
  }
  bool read_radius_around_member(std::string_view radius, std::string_view unit) {
    return source_ == nullptr ? set_shape({}) : read_radius(radius, unit);
  }
  bool read_radius(std::string_view radius, std::string_view unit) {
    const auto length = score_argument(context_, radius, "ERR need numeric radius");
    if (!length) return fail();
    if (*length < 0) return fail("ERR radius cannot be negative");
    return take_unit(unit) && set_shape({.radius = *length * search_.unit});
  }

  const geo::Geometry& geometry() const { return geo::geometry_at(context_.store.level()); }

 private:
  bool fail(std::string_view error = {}) {
    if (!error.empty()) context_.reply.error(error);
    is_answered_ = true;
    return false;
  }
  bool keep(const std::optional<geo::Position>& position) {
    if (!position) return fail();
    search_.area.center = *position;
    search_.has_center = true;
    return true;
  }
  bool take_unit(std::string_view text) {
    const auto unit = unit_argument(context_, text);
    if (!unit) return fail();
    search_.unit = *unit;
    return true;
  }
  bool set_shape(const geo::Area& shape) {
    const geo::Position center = search_.area.center;
    search_.area = shape;
    search_.area.center = center;
    search_.has_shape = true;
    return true;
  }

  bool is(std::string_view word) const { return equals_ignore_case(args_[at_], word); }
  // The word, with so many values behind it.
  bool is(std::string_view word, std::size_t values) const { return at_ + values < args_.size() && is(word); }

  bool take_flag() {
    if (is("withdist")) return search_.with_distance = true;
    if (is("withhash")) return search_.with_score = true;
    if (is("withcoord")) return search_.with_position = true;
    if (is("any")) return search_.takes_any = true;
    if (is("asc") || is("desc")) {
      search_.order = is("asc") ? Order::kNearest : Order::kFarthest;
      return true;
    }
    return form_.is_search && form_.may_store && is("storedist") && (search_.stores_distances = true);
  }

  bool take_value() {
    if (is("count", 1)) {
      const auto count = integer_argument(context_, args_[++at_]);
      if (!count) return fail();
      search_.count = *count;
      return *count > 0 || fail("ERR COUNT must be > 0");
    }
    if (form_.is_search || !form_.may_store || !(is("store", 1) || is("storedist", 1))) return false;
    search_.stores_distances = is("storedist");
    search_.store_at = args_[++at_];
    return true;
  }

  bool take_area() {
    if (!search_.area.polygon.empty()) return false;
    if (is("bypolygon", 1) && !search_.has_center && !search_.has_shape && takes_newest_options(context_))
      return read_polygon();
    if (is("frommember", 1) && !has_place_) {
      has_member_ = true;
      return read_center(args_[++at_]);
    }
    if (is("fromlonlat", 2) && !has_member_) {
      has_place_ = true;
      at_ += 2;
      return read_center(args_[at_ - 1], args_[at_]);
    }
    if (is("byradius", 2) && !(search_.has_shape && search_.area.is_box)) {
      at_ += 2;
      return read_radius(args_[at_ - 1], args_[at_]);
    }
    if (is("bybox", 3) && !(search_.has_shape && !search_.area.is_box)) {
      at_ += 3;
      return read_box(args_[at_ - 2], args_[at_ - 1], args_[at_]);
    }
    return false;
  }

  bool read_polygon() {
    const std::optional<std::int64_t> count = parse_int64(args_[++at_]);
    if (!count) return fail("ERR invalid number of vertices");
    const auto vertices = static_cast<std::size_t>(*count);
    if (*count < 3 || vertices > (args_.size() - at_ - 1) / 2)
      return fail("ERR GEOSEARCH BYPOLYGON must have at least 3 vertices");
    if (vertices > limits::kPolygonVerticesMax)
      return fail(
          fmt::format("ERR GEOSEARCH BYPOLYGON may have at most {} vertices", limits::kPolygonVerticesMax));
    geo::Area area;
    for (; area.polygon.size() < vertices; at_ += 2) {
      const auto corner = position_argument(context_, args_[at_ + 1], args_[at_ + 2]);
      if (!corner) return fail();
      area.polygon.push_back(*corner);
    }
    return keep(geometry().center_of(area.polygon)) && set_shape(area);
  }

  bool read_box(std::string_view width_text, std::string_view height_text, std::string_view unit) {
    const auto width = score_argument(context_, width_text, "ERR need numeric width");
    if (!width) return fail();
    const auto height = score_argument(context_, height_text, "ERR need numeric height");
    if (!height) return fail();
    if (*width < 0 || *height < 0) return fail("ERR height or width cannot be negative");
    return take_unit(unit) &&
           set_shape({.is_box = true, .width = *width * search_.unit, .height = *height * search_.unit});
  }

  std::string find_conflict() {
    const bool shows = search_.with_distance || search_.with_score || search_.with_position;
    const bool stores = search_.store_at || (form_.is_search && form_.may_store);
    if (stores && shows)
      return fmt::format("ERR {} is not compatible with WITHDIST, WITHHASH and WITHCOORD options",
                         form_.is_search ? "GEOSEARCHSTORE" : "STORE option in GEORADIUS");
    if (!search_.has_center)
      return fmt::format("ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for {}", args_[0]);
    if (!search_.has_shape)
      return fmt::format("ERR exactly one of BYRADIUS and BYBOX can be specified for {}", args_[0]);
    return search_.takes_any && search_.count == 0 ? "ERR the ANY argument requires COUNT argument"
                                                   : std::string();
  }

  CommandContext& context_;
  std::span<const std::string_view> args_;
  Form form_;
  const ZsetView* source_;
  Search search_;
  std::size_t at_ = 0;
  bool has_member_ = false;
  bool has_place_ = false;
  bool is_answered_ = false;
};

std::vector<Found> find_members(const ZsetView& source, const Search& search, const geo::Geometry& geometry,
                                Scratch& scratch) {
  std::vector<Found> found;
  const auto limit = search.takes_any ? static_cast<std::size_t>(search.count) : source.size();
  for (const ScoreRange& scores : geometry.scores_near(search.area)) {
    const RankRange ranks = source.score_range(scores);
    if (ranks.count == 0 || found.size() >= limit) continue;
    source.walk(ranks.first, ranks.count, Direction::kForward, [&](std::string_view member, double score) {
      if (found.size() >= limit || scratch.is_spent()) return;
      const geo::Position position = geometry.position_of(score);
      const auto distance = geometry.reach(search.area, position);
      if (distance && scratch.take_item<Found>(member.size()))
        found.push_back({std::string(member), score, position, *distance});
    });
  }
  return found;
}

void sort_and_cut(std::vector<Found>& found, const Search& search) {
  // The nearest are wanted, unless any will do.
  const bool is_cut = search.count > 0 && !search.takes_any;
  const Order order = search.order == Order::kNone && is_cut ? Order::kNearest : search.order;
  if (order != Order::kNone) {
    std::stable_sort(found.begin(), found.end(), [order](const Found& a, const Found& b) {
      return order == Order::kNearest ? a.distance < b.distance : a.distance > b.distance;
    });
  }
  if (search.count > 0 && found.size() > static_cast<std::size_t>(search.count))
    found.resize(static_cast<std::size_t>(search.count));
}

void reply_found(CommandContext& context, const std::vector<Found>& found, const Search& search) {
  const std::size_t shown =
      std::size_t{search.with_distance} + std::size_t{search.with_score} + std::size_t{search.with_position};
  context.reply.array(found.size());
  for (const Found& one : found) {
    if (shown > 0) context.reply.array(1 + shown);
    context.reply.bulk(one.member);
    if (search.with_distance) reply_distance(context, one.distance / search.unit);
    if (search.with_score) context.reply.integer(static_cast<std::int64_t>(one.score));
    if (search.with_position) reply_position(context, one.position);
  }
}

// Returns whether the key holds members now.
bool store_found(CommandContext& context, CommandRoom& room, std::vector<Found>& found, const Search& search,
                 std::string_view key) {
  if (room.refuses(found.size() * sizeof(zsets::Member))) return false;
  std::vector<zsets::Member> members;
  members.reserve(found.size());
  for (Found& one : found)
    members.push_back(
        {std::move(one.member), search.stores_distances ? one.distance / search.unit : one.score});
  return store_members(context, room, key, members);
}

// `read_first` reads what stands before the options; false after replying with an error.
template <typename ReadFirst>
void search(CommandContext& context, const Form& form, ReadFirst&& read_first) {
  bool is_missing = false;
  const Entry* entry = zset_entry_or_reply(context, context.args[form.source_at], is_missing);
  if (entry == nullptr && !is_missing) return;
  const std::optional<ZsetView> source = entry == nullptr ? std::nullopt : std::optional<ZsetView>(*entry);
  SearchReader reader(context, form, source ? &*source : nullptr);
  if (!read_first(reader)) return;
  const std::optional<Search> wanted = reader.read();
  if (!wanted) return;
  CommandRoom room(context);
  std::vector<Found> found =
      source ? find_members(*source, *wanted, reader.geometry(), room) : std::vector<Found>();
  if (room.refuses()) return;
  sort_and_cut(found, *wanted);
  if (form.is_search && form.may_store)
    return void(store_found(context, room, found, *wanted, context.args[1]));
  if (!wanted->store_at) return reply_found(context, found, *wanted);
  if (store_found(context, room, found, *wanted, *wanted->store_at))
    tell_key_event(context, "georadiusstore", KeyEventClass::kZset, *wanted->store_at);
}

void search_by_radius(CommandContext& context, bool may_store) {
  const auto args = context.args;
  search(context, {.options_at = 6, .may_store = may_store}, [args](SearchReader& reader) {
    return reader.read_center(args[2], args[3]) && reader.read_radius(args[4], args[5]);
  });
}

void search_by_member(CommandContext& context, bool may_store) {
  const auto args = context.args;
  search(context, {.options_at = 5, .may_store = may_store}, [args](SearchReader& reader) {
    return reader.read_center(args[2]) && reader.read_radius_around_member(args[3], args[4]);
  });
}

void georadius(CommandContext& context) {
  search_by_radius(context, /*may_store=*/true);
}

void georadius_ro(CommandContext& context) {
  search_by_radius(context, /*may_store=*/false);
}

void georadiusbymember(CommandContext& context) {
  search_by_member(context, /*may_store=*/true);
}

void georadiusbymember_ro(CommandContext& context) {
  search_by_member(context, /*may_store=*/false);
}

void geosearch(CommandContext& context) {
  search(context, {.is_search = true}, [](SearchReader& /*reader*/) { return true; });
}

void geosearchstore(CommandContext& context) {
  search(context, {.source_at = 2, .options_at = 3, .is_search = true, .may_store = true},
         [](SearchReader& /*reader*/) { return true; });
}

}  // namespace

constinit const HandlerTable kGeoSearchHandlers = {
    {CommandId::kGeoradius, georadius},
    {CommandId::kGeoradiusRo, georadius_ro},
    {CommandId::kGeoradiusbymember, georadiusbymember},
    {CommandId::kGeoradiusbymemberRo, georadiusbymember_ro},
    {CommandId::kGeosearch, geosearch},
    {CommandId::kGeosearchstore, geosearchstore},
};

}  // namespace ringhold::handlers
