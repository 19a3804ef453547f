// Commands on one list.
#include "dataserver/store/types/list/lists.h"

#include <fmt/format.h>

#include "common/base/text.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/command_events.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/commands/list_replies.h"
#include "dataserver/store/types/zset/score_range.h"

namespace ringhold::handlers {

namespace {

using lists::List;

enum class IfMissing : std::uint8_t { kCreate, kRefuse };

void push(CommandContext& context, ListEnd end, IfMissing if_missing) {
  List list(context.store, context.args[1], context.now, Use::kWrite);
  if (reply_if_wrong_type(context, list)) return;
  if (list.empty() && if_missing == IfMissing::kRefuse) return context.reply.integer(0);
  list.push(end, context.args.subspan(2));
  context.reply.integer(static_cast<std::int64_t>(list.size()));
}

void pop_list(CommandContext& context, ListEnd end) {
  const bool has_count = context.args.size() == 3;
  if (context.args.size() > 3) {
    return context.reply.error(
        fmt::format("ERR wrong number of arguments for '{}' command", to_lower(context.args[0])));
  }
  const auto count = has_count ? bounded_argument(context, context.args[2], 0, errors::kNegativeCount) : 1;
  if (!count) return;
  List list(context.store, context.args[1], context.now, Use::kWrite);
  if (reply_if_wrong_type(context, list)) return;
  if (list.empty()) return has_count ? context.reply.null_array() : context.reply.null();
  BoundedReply bound(context.reply);
  if (has_count) return pop_items(context, bound, list, context.args[1], end, *count);
  reply_item(context, list.at(end == ListEnd::kFront ? 0 : list.size() - 1));
  drop_popped(context, bound, list, context.args[1], end, 1);
}

// Where a command says: negative counts from the end. Empty if there is no such item.
std::optional<std::size_t> index_in(const List& list, std::int64_t index) {
  const auto size = static_cast<std::int64_t>(list.size());
  if (index < 0) index += size;
  if (index < 0 || index >= size) return std::nullopt;
  return static_cast<std::size_t>(index);
}

void llen(CommandContext& context) {
  const List list(context.store, context.args[1], context.now, Use::kRead);
  if (reply_if_wrong_type(context, list)) return;
  context.reply.integer(static_cast<std::int64_t>(list.size()));
}

void lindex(CommandContext& context) {
  const List list(context.store, context.args[1], context.now, Use::kRead);
  if (reply_if_wrong_type(context, list)) return;
  if (list.empty()) return context.reply.null();
  const auto index = integer_argument(context, context.args[2]);
  if (!index) return;
  const auto at = index_in(list, *index);
  if (!at) return context.reply.null();
  reply_item(context, list.at(*at));
}

void lrange(CommandContext& context) {
  const auto ends = integer_pair(context, 2);
  if (!ends) return;
  const List list(context.store, context.args[1], context.now, Use::kRead);
  if (reply_if_wrong_type(context, list)) return;
  const RankRange range = RankRange::between(ends->first, ends->second, list.size());
  BoundedReply bound(context.reply);
  reply_items(context, bound, list, range.first, range.count, ListEnd::kBack);
}

void ltrim(CommandContext& context) {
  const auto ends = integer_pair(context, 2);
  if (!ends) return;
  List list(context.store, context.args[1], context.now, Use::kWrite);
  if (reply_if_wrong_type(context, list)) return;
  const RankRange range = RankRange::between(ends->first, ends->second, list.size());
  // Redis reports it even if nothing is removed.
  if (!list.empty()) tell_key_event(context, "ltrim", KeyEventClass::kList, context.args[1]);
  if (!list.empty() && range.count == list.size())
    context.store.count_for_watch(context.store.hash(context.args[1]));
  list.drop(ListEnd::kBack, list.size() - range.first - range.count);
  list.drop(ListEnd::kFront, range.count == 0 ? list.size() : range.first);
  context.reply.ok();
}

void lset(CommandContext& context) {
  List list(context.store, context.args[1], context.now, Use::kWrite);
  if (reply_if_wrong_type(context, list)) return;
  if (list.empty()) return context.reply.error(errors::kNoSuchKey);
  const auto index = integer_argument(context, context.args[2]);
  if (!index) return;
  const auto at = index_in(list, *index);
  if (!at) return context.reply.error("ERR index out of range");
  list.set(*at, context.args[3]);
  context.reply.ok();
}

void linsert(CommandContext& context) {
  const bool after = equals_ignore_case(context.args[2], "after");
  if (!after && !equals_ignore_case(context.args[2], "before")) return context.reply.error(errors::kSyntax);
  List list(context.store, context.args[1], context.now, Use::kWrite);
  if (reply_if_wrong_type(context, list)) return;
  if (list.empty()) return context.reply.integer(0);
  std::optional<std::size_t> pivot;
  list.search(context.args[3], ListEnd::kFront, List::kAll, [&pivot](std::size_t index) {
    pivot = index;
    return false;
  });
  if (!pivot) return context.reply.integer(-1);
  list.insert(*pivot + (after ? 1 : 0), context.args[4]);
  context.reply.integer(static_cast<std::int64_t>(list.size()));
}

void lrem(CommandContext& context) {
  const auto count = integer_argument(context, context.args[2]);
  if (!count) return;
  if (*count == INT64_MIN && has_same_results(context)) return context.reply.error(errors::kNotNegatable);
  List list(context.store, context.args[1], context.now, Use::kWrite);
  if (reply_if_wrong_type(context, list)) return;
  // Without its sign; 0 means all.
  std::size_t count_max = static_cast<std::size_t>(*count);
  if (*count < 0) count_max = std::size_t{0} - count_max;
  if (*count == 0) count_max = List::kAll;
  const ListEnd from = *count < 0 ? ListEnd::kBack : ListEnd::kFront;
  context.reply.integer(static_cast<std::int64_t>(list.remove(context.args[3], from, count_max)));
}

}  // namespace

constinit const HandlerTable kListsHandlers = {
    {CommandId::kLindex, lindex},
    {CommandId::kLinsert, linsert},
    {CommandId::kLlen, llen},
    {CommandId::kLpop, with<pop_list, ListEnd::kFront>},
    {CommandId::kLpush, with<push, ListEnd::kFront, IfMissing::kCreate>},
    {CommandId::kLpushx, with<push, ListEnd::kFront, IfMissing::kRefuse>},
    {CommandId::kLrange, lrange},
    {CommandId::kLrem, lrem},
    {CommandId::kLset, lset},
    {CommandId::kLtrim, ltrim},
    {CommandId::kRpop, with<pop_list, ListEnd::kBack>},
    {CommandId::kRpush, with<push, ListEnd::kBack, IfMissing::kCreate>},
    {CommandId::kRpushx, with<push, ListEnd::kBack, IfMissing::kRefuse>},
};

}  // namespace ringhold::handlers
