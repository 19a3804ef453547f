// Commands on ranges of a sorted set: by rank, by score, by name.
#include <algorithm>
#include <string>
#include <tuple>
#include <vector>

#include "common/base/text.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/commands/zset_arguments.h"
#include "dataserver/store/types/zset/zset_algebra.h"

namespace ringhold::handlers {

namespace {

enum class RangeBy : std::uint8_t { kRank, kScore, kName };

// A range with its options, and what its bounds turned out to be.
struct ZsetRange {
  std::optional<RangeBy> by;           // given by the command, or by a word; parse_range fills in the default
  std::optional<Direction> direction;  // likewise
  bool with_scores = false;
  std::int64_t offset = 0;
  std::int64_t count = -1;  // negative: all
  std::int64_t first = 0;   // by rank; negative ones count from the end
  std::int64_t last = 0;
  ScoreRange scores = {};
  NameRange names = {};
};

// Takes the word at `i` and its values; false after replying with an error.
bool take_option(CommandContext& context, ZsetRange& options, bool stores, std::size_t& i) {
  const auto args = context.args;
  const std::string_view word = args[i];
  if (!stores && equals_ignore_case(word, "withscores")) {
    options.with_scores = true;
  } else if (equals_ignore_case(word, "limit") && i + 2 < args.size()) {
    const auto limit = integer_pair(context, i + 1);
    if (!limit) return false;
    std::tie(options.offset, options.count) = *limit;
    i += 2;
  } else if (!options.direction && equals_ignore_case(word, "rev")) {
    options.direction = Direction::kBackward;
  } else if (!options.by && equals_ignore_case(word, "bylex")) {
    options.by = RangeBy::kName;
  } else if (!options.by && equals_ignore_case(word, "byscore")) {
    options.by = RangeBy::kScore;
  } else {
    return fail(context, errors::kSyntax);
  }
  return true;
}

// The bounds stand at args[at] and the one after it.
bool parse_bounds(CommandContext& context, ZsetRange& range, std::size_t at) {
  const bool swapped = range.direction == Direction::kBackward;
  const std::string_view min = context.args[swapped ? at + 1 : at];
  const std::string_view max = context.args[swapped ? at : at + 1];
  switch (*range.by) {
    case RangeBy::kScore: {
      const auto scores = score_range_argument(context, min, max);
      if (scores) range.scores = *scores;
      return scores.has_value();
    }
    case RangeBy::kName: {
      const auto names = name_range_argument(context, min, max);
      if (names) range.names = *names;
      return names.has_value();
    }
    case RangeBy::kRank:
      break;
  }
  const auto ends = integer_pair(context, at);
  if (ends) std::tie(range.first, range.last) = *ends;
  return ends.has_value();
}

// From the bounds at args[at] on. Empty after replying with an error.
std::optional<ZsetRange> parse_range(CommandContext& context, std::size_t at, ZsetRange range, bool stores) {
  for (std::size_t i = at + 2; i < context.args.size(); ++i) {
    if (!take_option(context, range, stores, i)) return std::nullopt;
  }
  range.by = range.by.value_or(RangeBy::kRank);
  range.direction = range.direction.value_or(Direction::kForward);
  if (range.count != -1 && range.by == RangeBy::kRank) {
    return refuse(context,
                  "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
  }
  if (range.with_scores && range.by == RangeBy::kName)
    return refuse(context, "ERR syntax error, WITHSCORES not supported in combination with BYLEX");
  if (!parse_bounds(context, range, at)) return std::nullopt;
  return range;
}

RankRange ranks_of(const ZsetView& view, const ZsetRange& range) {
  const bool forward = range.direction == Direction::kForward;
  if (range.by == RangeBy::kRank) {
    const RankRange ranks = RankRange::between(range.first, range.last, view.size());
    return {forward ? ranks.first : view.size() - ranks.first - ranks.count, ranks.count};
  }
  if (range.offset < 0) return {};
  std::size_t skipped = static_cast<std::size_t>(range.offset);
  RankRange ranks;
  if (range.by == RangeBy::kScore) {
    ranks = view.score_range(range.scores);
    skipped = std::min(skipped, ranks.count);
    ranks.count -= skipped;
    if (forward) ranks.first += skipped;
  } else {
    ranks = view.name_range(range.names, *range.direction, skipped);
  }
  const std::size_t kept =
      range.count < 0 ? ranks.count : std::min(ranks.count, static_cast<std::size_t>(range.count));
  return {forward ? ranks.first : ranks.first + ranks.count - kept, kept};
}

template <typename Visit>
void walk(const ZsetView& view, const RankRange& ranks, Direction direction, Visit&& visit) {
  if (ranks.count == 0) return;
  const std::size_t start = direction == Direction::kForward ? ranks.first : ranks.first + ranks.count - 1;
  view.walk(start, ranks.count, direction, visit);
}

void reply_range(CommandContext& context, const ZsetRange& given) {
  const auto range = parse_range(context, 2, given, false);
  if (!range) return;
  const auto view = zset_to_read(context, context.args[1], [&] { context.reply.array(0); });
  if (!view) return;
  const RankRange ranks = ranks_of(*view, *range);
  ScoredMembersReply reply(context, ranks.count, range->with_scores);
  walk(*view, ranks, *range->direction, reply);
}

// For commands whose names say the kind of range and the direction.
void reply_fixed_range(CommandContext& context, RangeBy by, Direction direction) {
  reply_range(context, {.by = by, .direction = direction});
}

// ZREMRANGEBY…: `ranks` gives the ranks to remove of a view.
template <typename Ranks>
void remove_range(CommandContext& context, Ranks&& ranks) {
  zsets::Zset zset(context.store, context.args[1], context.now);
  if (reply_if_wrong_type(context, zset)) return;
  const RankRange removed = zset.exists() ? ranks(zset.view()) : RankRange{};
  if (removed.count > 0) zset.remove_ranks(removed);
  context.reply.integer(static_cast<std::int64_t>(removed.count));
}

void zcount(CommandContext& context) {
  const auto range = score_range_argument(context, context.args[2], context.args[3]);
  if (!range) return;
  const auto view = zset_to_read(context, context.args[1], [&] { context.reply.integer(0); });
  if (view) context.reply.integer(static_cast<std::int64_t>(view->score_range(*range).count));
}

void zlexcount(CommandContext& context) {
  const auto range = name_range_argument(context, context.args[2], context.args[3]);
  if (!range) return;
  const auto view = zset_to_read(context, context.args[1], [&] { context.reply.integer(0); });
  if (view) context.reply.integer(static_cast<std::int64_t>(view->name_range(*range).count));
}

void zrange(CommandContext& context) {
  reply_range(context, {});
}

void zrangestore(CommandContext& context) {
  const auto range = parse_range(context, 3, {}, true);
  if (!range) return;
  std::vector<zsets::Member> members;
  CommandRoom room(context);
  bool missing = false;
  if (const Entry* entry = zset_entry_or_reply(context, context.args[2], missing)) {
    const ZsetView view(*entry);
    const RankRange ranks = ranks_of(view, *range);
    walk(view, ranks, Direction::kForward,
         [&](std::string_view name, double score) { zsets::add_member(members, name, score, room); });
  } else if (!missing) {
    return;
  }
  store_members(context, room, context.args[1], members);
}

void zremrangebylex(CommandContext& context) {
  const auto range = name_range_argument(context, context.args[2], context.args[3]);
  if (!range) return;
  remove_range(context, [&range](const ZsetView& view) { return view.name_range(*range); });
}

void zremrangebyrank(CommandContext& context) {
  const auto ends = integer_pair(context, 2);
  if (!ends) return;
  remove_range(context, [&](const ZsetView& view) {
    return RankRange::between(ends->first, ends->second, view.size());
  });
}

void zremrangebyscore(CommandContext& context) {
  const auto range = score_range_argument(context, context.args[2], context.args[3]);
  if (!range) return;
  remove_range(context, [&range](const ZsetView& view) { return view.score_range(*range); });
}

}  // namespace

constinit const HandlerTable kZsetRangesHandlers = {
    {CommandId::kZcount, zcount},
    {CommandId::kZlexcount, zlexcount},
    {CommandId::kZrange, zrange},
    {CommandId::kZrangebylex, with<reply_fixed_range, RangeBy::kName, Direction::kForward>},
    {CommandId::kZrangebyscore, with<reply_fixed_range, RangeBy::kScore, Direction::kForward>},
    {CommandId::kZrangestore, zrangestore},
    {CommandId::kZremrangebylex, zremrangebylex},
    {CommandId::kZremrangebyrank, zremrangebyrank},
    {CommandId::kZremrangebyscore, zremrangebyscore},
    {CommandId::kZrevrange, with<reply_fixed_range, RangeBy::kRank, Direction::kBackward>},
    {CommandId::kZrevrangebylex, with<reply_fixed_range, RangeBy::kName, Direction::kBackward>},
    {CommandId::kZrevrangebyscore, with<reply_fixed_range, RangeBy::kScore, Direction::kBackward>},
};

}  // namespace ringhold::handlers
