// Commands that take whatever members there are: the first and the last ones, random ones, a few at each
// call.
#include <cmath>
#include <string>
#include <vector>

#include "dataserver/commands/arguments.h"
#include "dataserver/commands/bounded_reply.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/commands/random_arguments.h"
#include "dataserver/commands/scan_options.h"
#include "dataserver/commands/zset_arguments.h"
#include "dataserver/store/member_scan.h"

namespace ringhold::handlers {

namespace {

using zsets::Zset;

// --- ZPOPMIN, ZPOPMAX, ZMPOP ---

enum class End : std::uint8_t { kLowest, kHighest };
enum class Scored : std::uint8_t { kFlat, kInPairs };

// Replies with `count` members from an end, the outermost first, each with its score; then removes them,
// unless they are too much for one reply.
void pop(CommandContext& context, BoundedReply& bound, Zset& zset, End end, std::size_t count, Scored form) {
  const ZsetView view = zset.view();
  const std::size_t size = view.size();
  const bool is_lowest = end == End::kLowest;
  view.walk(is_lowest ? 0 : size - 1, count, is_lowest ? Direction::kForward : Direction::kBackward,
            [&](std::string_view member, double score) {
              if (bound.is_over()) return;
              if (form == Scored::kInPairs) context.reply.array(2);
              context.reply.bulk(member);
              context.reply.number(score);
            });
  if (!bound.is_over()) zset.remove_ranks({is_lowest ? 0 : size - count, count});
}

// [count]: one member is a flat pair; with a count, RESP3 has an array of pairs.
void pop_end(CommandContext& context, End end) {
  const auto args = context.args;
  if (args.size() > 3) return context.reply.error(errors::kSyntax);
  const bool counted = args.size() == 3;
  std::int64_t count = 1;
  if (counted) {
    const auto given = bounded_argument(context, args[2], 0, "ERR value is out of range, must be positive");
    if (!given) return;
    count = *given;
  }
  Zset zset(context.store, args[1], context.now);
  if (reply_if_wrong_type(context, zset)) return;
  if (!zset.exists() || count == 0) return context.reply.array(0);
  const std::size_t popped = std::min(zset.view().size(), static_cast<std::size_t>(count));
  BoundedReply bound(context.reply);
  const bool in_pairs = counted && context.reply.version() == RespVersion::k3;
  context.reply.array(in_pairs ? popped : 2 * popped);
  pop(context, bound, zset, end, popped, in_pairs ? Scored::kInPairs : Scored::kFlat);
}

void pop_any_zset(CommandContext& context, const PopArguments& parsed) {
  const End end = parsed.from_front ? End::kLowest : End::kHighest;
  for (const std::string_view key : parsed.keys) {
    Zset zset(context.store, key, context.now);
    if (reply_if_wrong_type(context, zset)) return;
    if (!zset.exists()) continue;
    const std::size_t popped = std::min(zset.view().size(), static_cast<std::size_t>(parsed.count));
    BoundedReply bound(context.reply);
    context.reply.array(2);
    context.reply.bulk(key);
    context.reply.array(popped);
    return pop(context, bound, zset, end, popped, Scored::kInPairs);
  }
  context.reply.null_array();
}

// key [key ...] timeout
void pop_first_zset(CommandContext& context, End end) {
  const auto args = context.args;
  if (reply_if_no_time(context, args.back())) return;
  for (const std::string_view key : args.subspan(1, args.size() - 2)) {
    Zset zset(context.store, key, context.now);
    if (reply_if_wrong_type(context, zset)) return;
    if (!zset.exists()) continue;
    BoundedReply bound(context.reply);
    context.reply.array(3);
    context.reply.bulk(key);
    return pop(context, bound, zset, end, 1, Scored::kFlat);
  }
  context.reply.null_array();
}

// --- ZRANDMEMBER ---

// Random members of either form, given to `visit(member, score)`.
template <typename Visit>
void pick_members(CommandContext& context, const ZsetView& view, const RandomArguments& how, Visit&& visit) {
  if (!view.is_packed()) {
    return pick(TableItems(view.large().members()), how, context.seed.value(),
                [&visit](const Element* element) { visit(element->name(), score_of(*element)); });
  }
  const PackedItems items = view.packed().items();
  const auto hashed = HashedItems::of(items, 2, context.store.member_seed(context.args[1]));
  pick(hashed, how, context.seed.value(), [&](const HashedItems::Item* item) {
    IntText scratch;
    visit(item->name.text(scratch), item_score(items.at(items.next(item->position))));
  });
}

// --- ZSCAN ---

// As Redis's listpacks have it: whole numbers in full, where "%.17g" would need an exponent.
void reply_packed_score(CommandContext& context, double score) {
  constexpr double kWholeMax = 4611686018427387904.0;  // 2^62
  if (std::abs(score) <= kWholeMax && std::trunc(score) == score) {
    context.reply.bulk(std::to_string(static_cast<std::int64_t>(score)));
  } else {
    context.reply.number_text(score);
  }
}

void scan_packed(CommandContext& context, const PackedScores& packed, const ScanOptions& options) {
  std::size_t found = 0;
  packed.walk(0, packed.size(), Direction::kForward, [&](std::string_view member, double) {
    if (options.matches(member)) ++found;
  });
  reply_scan_head(context, 0, 2 * found);
  packed.walk(0, packed.size(), Direction::kForward, [&](std::string_view member, double score) {
    if (!options.matches(member)) return;
    context.reply.bulk(member);
    reply_packed_score(context, score);
  });
}

// They do not wait here: see common/command/rows_waiting.h.
void bzmpop(CommandContext& context) {
  const auto parsed = pop_arguments(context, context.args.subspan(2), "min", "max");
  if (parsed && !reply_if_no_time(context, context.args[1])) pop_any_zset(context, *parsed);
}

void zmpop(CommandContext& context) {
  if (const auto parsed = pop_arguments(context, context.args.subspan(1), "min", "max"))
    pop_any_zset(context, *parsed);
}

void zrandmember(CommandContext& context) {
  if (context.args.size() == 2) {
    const auto view = zset_to_read(context, context.args[1], [&] { context.reply.null(); });
    if (!view) return;
    return pick_members(context, *view, {.count = 1, .repeated = true},
                        [&](std::string_view member, double) { context.reply.bulk(member); });
  }
  const auto how = random_arguments(context, "withscores");
  if (!how) return;
  const auto view = zset_to_read(context, context.args[1], [&] { context.reply.array(0); });
  if (!view) return;
  const auto count = picks_of(context, *how, view->size());
  if (!count) return;
  BoundedReply bound(context.reply);
  ScoredMembersReply reply(context, *count, how->with_values);
  // All of them come in order, as in Redis.
  if (!how->repeated && *count == view->size()) return view->walk(0, *count, Direction::kForward, reply);
  pick_members(context, *view, *how, [&](std::string_view member, double score) {
    if (!bound.is_over()) reply(member, score);
  });
}

void zscan(CommandContext& context) {
  const auto cursor = cursor_argument(context, context.args[2]);
  if (!cursor) return;
  const auto view = zset_to_read(context, context.args[1], [&] { reply_scan_head(context, 0, 0); });
  if (!view) return;
  const auto options = scan_options(context, 3, ScanOf::kMembers);
  if (!options) return;
  if (view->is_packed()) return scan_packed(context, view->packed(), *options);
  std::vector<const Element*> found;
  const std::uint64_t next =
      scan_members(view->large().members(), *cursor, options->count, [&](const Element& element) {
        if (options->matches(element.name())) found.push_back(&element);
      });
  reply_scan_head(context, next, 2 * found.size());
  for (const Element* element : found) {
    context.reply.bulk(element->name());
    context.reply.number_text(score_of(*element));
  }
}

}  // namespace

constinit const HandlerTable kZsetTakesHandlers = {
    {CommandId::kBzmpop, bzmpop},
    {CommandId::kBzpopmax, with<pop_first_zset, End::kHighest>},
    {CommandId::kBzpopmin, with<pop_first_zset, End::kLowest>},
    {CommandId::kZmpop, zmpop},
    {CommandId::kZpopmax, with<pop_end, End::kHighest>},
    {CommandId::kZpopmin, with<pop_end, End::kLowest>},
    {CommandId::kZrandmember, zrandmember},
    {CommandId::kZscan, zscan},
};

}  // namespace ringhold::handlers
