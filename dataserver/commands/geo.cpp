// Geo commands on single members. They stand in sorted sets, so ZREM removes them.
#include <fmt/format.h>

#include <array>
#include <string>
#include <vector>

#include "common/base/long_double.h"
#include "common/base/text.h"
#include "common/command/geo_options.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/geo_replies.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/commands/zset_arguments.h"

namespace ringhold {

void reply_position(CommandContext& context, const geo::Position& position) {
  constexpr std::size_t kTextBytes = std::size_t{5} * 1024;
  std::array<char, kTextBytes> storage;
  context.reply.array(2);
  for (const double degrees : {position.longitude, position.latitude}) {
    context.reply.number(format_long_double(degrees, storage));
  }
}

void reply_distance(CommandContext& context, double distance) {
  context.reply.bulk(fmt::format("{:.4f}", distance));
}

namespace handlers {

namespace {

// GEOHASH and GEOPOS: one reply for each member.
template <typename Reply, typename None>
void reply_for_members(CommandContext& context, Reply&& reply, None&& none) {
  const auto members = context.args.subspan(2);
  const auto view = zset_to_read(context, context.args[1], [&] {
    context.reply.array(members.size());
    for (std::size_t i = 0; i < members.size(); ++i) none();
  });
  if (!view) return;
  context.reply.array(members.size());
  for (const std::string_view member : members) {
    const auto score = view->score(member);
    score ? reply(geo::geometry_at(context.store.level()).position_of(*score)) : none();
  }
}

// It is ZADD with positions for scores.
void geoadd(CommandContext& context) {
  const auto args = context.args;
  std::size_t at = 2;
  const auto is_option = [](std::string_view word) {
    return equals_ignore_case(word, "nx") || equals_ignore_case(word, "xx") || equals_ignore_case(word, "ch");
  };
  bool only_new = false;
  bool only_existing = false;
  for (; at < args.size() && is_option(args[at]); ++at) {
    only_new = only_new || equals_ignore_case(args[at], "nx");
    only_existing = only_existing || equals_ignore_case(args[at], "xx");
  }
  if ((args.size() - at) % 3 != 0 || (only_new && only_existing)) return context.reply.error(errors::kSyntax);
  std::vector<std::string> scores;
  scores.reserve((args.size() - at) / 3);
  std::vector<std::string_view> words(args.begin(), args.begin() + static_cast<std::ptrdiff_t>(at));
  for (std::size_t i = at; i < args.size(); i += 3) {
    const auto position = parse_geo_position(args[i], args[i + 1]);
    if (reply_if_invalid(context, position)) return;
    scores.push_back(fmt::format("{:.0f}", geo::score_of(*position)));
    words.insert(words.end(), {scores.back(), args[i + 2]});
  }
  context.args = words;
  store_handler(CommandId::kZadd)(context);
  context.args = args;
}

void geodist(CommandContext& context) {
  const auto args = context.args;
  if (args.size() > 5) return context.reply.error(errors::kSyntax);
  const auto unit = args.size() == 5 ? parse_geo_unit(args[4]) : Result<double>(1.0);
  if (reply_if_invalid(context, unit)) return;
  const auto view = zset_to_read(context, args[1], [&] { context.reply.null(); });
  if (!view) return;
  const auto from = view->score(args[2]);
  const auto to = view->score(args[3]);
  if (!from || !to) return context.reply.null();
  const geo::Geometry& geometry = geo::geometry_at(context.store.level());
  reply_distance(context, geometry.distance(geometry.position_of(*from), geometry.position_of(*to)) / *unit);
}

void geohash(CommandContext& context) {
  reply_for_members(
      context, [&](const geo::Position& position) { context.reply.bulk(geo::name_of(position)); },
      [&] { context.reply.null(); });
}

void geopos(CommandContext& context) {
  reply_for_members(
      context, [&](const geo::Position& position) { reply_position(context, position); },
      [&] { context.reply.null_array(); });
}

}  // namespace

constinit const HandlerTable kGeoHandlers = {
    {CommandId::kGeoadd, geoadd},
    {CommandId::kGeodist, geodist},
    {CommandId::kGeohash, geohash},
    {CommandId::kGeopos, geopos},
};

}  // namespace handlers

}  // namespace ringhold
