// Commands that take whatever members there are: the first and the last ones, random ones, a few at each
// call.
#include <cmath>
#include <string>

#include "common/command/pop_options.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/bounded_reply.h"
#include "dataserver/commands/command_events.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/commands/random_arguments.h"
#include "dataserver/commands/scan_replies.h"
#include "dataserver/commands/zset_arguments.h"

namespace ringhold::handlers {

namespace {

using zsets::Zset;

// --- ZPOPMIN, ZPOPMAX, ZMPOP ---

enum class End : std::uint8_t { kLowest, kHighest };
enum class Scored : std::uint8_t { kFlat, kInPairs };

// Replies with `count` members from an end, the outermost first, each with its score; then removes them,
// unless they are too much for one reply.
void pop(CommandContext& context, BoundedReply& bound, Zset& zset, std::string_view key, End end,
         std::size_t count, Scored form) {
  const ZsetView view = zset.view();
  const std::size_t size = view.size();
  const bool is_lowest = end == End::kLowest;
  view.walk(is_lowest ? 0 : size - 1, count, is_lowest ? Direction::kForward : Direction::kBackward,
            [&](std::string_view member, double score) {
              if (bound.is_over()) return;
              if (form == Scored::kInPairs) context.reply.array(2);
              context.reply.bulk(member);
              reply_score(context, score);
            });
  if (bound.is_over()) return;
  tell_key_event(context, is_lowest ? "zpopmin" : "zpopmax", KeyEventClass::kZset, key);
  zset.remove_ranks({is_lowest ? 0 : size - count, count});
}

// [count]: one member is a flat pair; with a count, RESP3 has an array of pairs.
void pop_end(CommandContext& context, End end) {
  const auto args = context.args;
  if (args.size() > 3) return context.reply.error(errors::kSyntax);
  const bool counted = args.size() == 3;
  const auto count = counted ? bounded_argument(context, args[2], 0, errors::kNegativeCount) : 1;
  if (!count) return;
  Zset zset(context.store, args[1], context.now);
  if (reply_if_wrong_type(context, zset)) return;
  if (!zset.exists() || *count == 0) return context.reply.array(0);
  const std::size_t popped = std::min(zset.view().size(), static_cast<std::size_t>(*count));
  BoundedReply bound(context.reply);
  const bool in_pairs = counted && context.reply.version() == RespVersion::k3;
  context.reply.array(in_pairs ? popped : 2 * popped);
  pop(context, bound, zset, args[1], end, popped, in_pairs ? Scored::kInPairs : Scored::kFlat);
}

// ZMPOP and its kin, which do not wait here: see common/command/rows_waiting.h. `end` is that of BZPOPMIN and
// BZPOPMAX, whose reply is flat.
void pop_first_zset(CommandContext& context, CommandId id, std::optional<End> end) {
  const auto parsed = parse_pop(command_row(id), context.args);
  if (reply_if_invalid(context, parsed)) return;
  for (const std::string_view key : parsed->keys) {
    Zset zset(context.store, key, context.now);
    if (reply_if_wrong_type(context, zset)) return;
    if (!zset.exists()) continue;
    BoundedReply bound(context.reply);
    context.reply.array(end ? 3 : 2);
    context.reply.bulk(key);
    if (end) return pop(context, bound, zset, key, *end, 1, Scored::kFlat);
    const std::size_t count = std::min(zset.view().size(), static_cast<std::size_t>(parsed->count));
    context.reply.array(count);
    return pop(context, bound, zset, key, parsed->from_front ? End::kLowest : End::kHighest, count,
               Scored::kInPairs);
  }
  context.reply.null_array();
}

void pop_counted_members(CommandContext& context, CommandId id) {
  pop_first_zset(context, id, std::nullopt);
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
  const auto visit_at = [&](std::size_t at) {
    IntText scratch;
    visit(items.at(at).text(scratch), item_score(items.at(items.next(at))));
  };
  if (pick_few_indexes(view.size(), how, context.seed,
                       [&](std::size_t index) { visit_at(items.nth(2 * index)); }))
    return;
  const auto hashed = HashedItems::of(items, 2, context.store.member_seed(context.args[1]));
  pick(hashed, how, context.seed.value(), [&](const HashedItems::Item* item) { visit_at(item->position); });
}

// --- ZSCAN ---

// As Redis's listpacks have it: whole numbers in full, where "%.17g" would need an exponent.
void reply_packed_score(CommandContext& context, double score) {
  constexpr double kWholeMax = 4611686018427387904.0;  // 2^62
  if (std::abs(score) <= kWholeMax && std::trunc(score) == score && score != 0) {
    context.reply.bulk(std::to_string(static_cast<std::int64_t>(score)));
  } else {
    context.reply.bulk(score_text(context, score).view());
  }
}

void scan_packed(CommandContext& context, const PackedScores& packed, const ScanOptions& options) {
  std::size_t found = 0;
  packed.walk(0, packed.size(), Direction::kForward, [&](std::string_view member, double) {
    if (options.matches(member)) ++found;
  });
  reply_scan_head(context, 0, (options.has_values ? 2 : 1) * found);
  packed.walk(0, packed.size(), Direction::kForward, [&](std::string_view member, double score) {
    if (!options.matches(member)) return;
    context.reply.bulk(member);
    if (options.has_values) reply_packed_score(context, score);
  });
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
  const auto options = parse_scan_options(context.args.subspan(3), ScanOf::kScoredMembers);
  if (reply_if_invalid(context, options)) return;
  if (view->is_packed()) return scan_packed(context, view->packed(), *options);
  reply_table_scan(context, view->large().members(), *cursor, *options,
                   [](ReplyWriter& reply, const Element& element) {
                     // This is the one reply in which Redis 7.4 still has 17 digits.
                     reply.bulk(DoubleText::with_17_digits(score_of(element)).view());
                   });
}

}  // namespace

constinit const HandlerTable kZsetTakesHandlers = {
    {CommandId::kBzmpop, with<pop_counted_members, CommandId::kBzmpop>},
    {CommandId::kBzpopmax, with<pop_first_zset, CommandId::kBzpopmax, End::kHighest>},
    {CommandId::kBzpopmin, with<pop_first_zset, CommandId::kBzpopmin, End::kLowest>},
    {CommandId::kZmpop, with<pop_counted_members, CommandId::kZmpop>},
    {CommandId::kZpopmax, with<pop_end, End::kHighest>},
    {CommandId::kZpopmin, with<pop_end, End::kLowest>},
    {CommandId::kZrandmember, zrandmember},
    {CommandId::kZscan, zscan},
};

}  // namespace ringhold::handlers
