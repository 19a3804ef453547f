// Searches for members near a place: GEOSEARCH, GEORADIUS and their variants.
#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "common/command/geo_options.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/command_events.h"
#include "dataserver/commands/geo_replies.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/commands/zset_arguments.h"

namespace ringhold::handlers {

namespace {

using Order = GeoSearch::Order;

struct Found {
  std::string member;
  double score;
  geo::Position position;
  double distance;  // metres
};

std::vector<Found> find_members(const ZsetView& source, const GeoSearch& search,
                                const geo::Geometry& geometry, Scratch& scratch) {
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

void sort_and_cut(std::vector<Found>& found, const GeoSearch& search) {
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

void reply_found(CommandContext& context, const std::vector<Found>& found, const GeoSearch& search) {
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
bool store_found(CommandContext& context, CommandRoom& room, std::vector<Found>& found,
                 const GeoSearch& search, std::string_view key) {
  if (room.refuses(found.size() * sizeof(zsets::Member))) return false;
  std::vector<zsets::Member> members;
  members.reserve(found.size());
  for (Found& one : found)
    members.push_back(
        {std::move(one.member), search.stores_distances ? one.distance / search.unit : one.score});
  return store_members(context, room, key, members);
}

void search_area(CommandContext& context, CommandId id) {
  const bool is_search_store = id == CommandId::kGeosearchstore;
  bool is_missing = false;
  const Entry* entry = zset_entry_or_reply(context, context.args[is_search_store ? 2 : 1], is_missing);
  if (entry == nullptr && !is_missing) return;
  const geo::Geometry& geometry = geo::geometry_at(context.store.level());
  const auto locate = [entry, &geometry](std::string_view member) {
    const auto score = ZsetView(*entry).score(member);
    return score ? std::optional(geometry.position_of(*score)) : std::nullopt;
  };
  GeoSearch search =
      parse_geo_search(id, context.args, context.store.level(), entry != nullptr ? locate : LocateMember());
  if (reply_if_invalid(context, search)) return;
  if (!search.area.polygon.empty()) search.area.center = geometry.center_of(search.area.polygon);
  CommandRoom room(context);
  auto found =
      entry != nullptr ? find_members(ZsetView(*entry), search, geometry, room) : std::vector<Found>();
  if (room.refuses()) return;
  sort_and_cut(found, search);
  if (!search.store_at) return reply_found(context, found, search);
  if (store_found(context, room, found, search, *search.store_at) && !is_search_store)
    tell_key_event(context, "georadiusstore", KeyEventClass::kZset, *search.store_at);
}

}  // namespace

constinit const HandlerTable kGeoSearchHandlers = {
    {CommandId::kGeoradius, with<search_area, CommandId::kGeoradius>},
    {CommandId::kGeoradiusRo, with<search_area, CommandId::kGeoradiusRo>},
    {CommandId::kGeoradiusbymember, with<search_area, CommandId::kGeoradiusbymember>},
    {CommandId::kGeoradiusbymemberRo, with<search_area, CommandId::kGeoradiusbymemberRo>},
    {CommandId::kGeosearch, with<search_area, CommandId::kGeosearch>},
    {CommandId::kGeosearchstore, with<search_area, CommandId::kGeosearchstore>},
};

}  // namespace ringhold::handlers
