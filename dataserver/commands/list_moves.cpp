// Commands that take items out of one of several lists: LMOVE, RPOPLPUSH and LMPOP, and their kin that wait.
// These do not wait here: see common/command/rows_waiting.h.
#include <string>

#include "dataserver/commands/arguments.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/commands/list_replies.h"

namespace ringhold::handlers {

namespace {

using lists::List;

void move(CommandContext& context, ListEnd from, ListEnd to) {
  const std::string_view source_key = context.args[1];
  const std::string_view target_key = context.args[2];
  const List source(context.store, source_key, context.now, Use::kWrite);
  if (reply_if_wrong_type(context, source)) return;
  if (source.empty()) return context.reply.null();
  IntText scratch;
  const std::string item(source.at(from == ListEnd::kFront ? 0 : source.size() - 1).text(scratch));

  List target(context.store, target_key, context.now, Use::kWrite);
  if (reply_if_wrong_type(context, target)) return;
  // A list that is moved around within itself never becomes empty meanwhile; one item stays where it is.
  const bool stays = source_key == target_key && from == to;
  if (!stays) {
    const std::string_view pushed[] = {item};
    target.push(to, pushed);
    List(context.store, source_key, context.now, Use::kWrite).drop(from, 1);
  }
  context.reply.bulk(item);
}

void pop_any_list(CommandContext& context, const PopArguments& parsed) {
  for (const std::string_view key : parsed.keys) {
    List list(context.store, key, context.now, Use::kWrite);
    if (reply_if_wrong_type(context, list)) return;
    if (list.empty()) continue;
    BoundedReply bound(context.reply);
    context.reply.array(2);
    context.reply.bulk(key);
    return pop_items(context, bound, list, parsed.from_front ? ListEnd::kFront : ListEnd::kBack,
                     parsed.count);
  }
  context.reply.null_array();
}

// key [key ...] timeout
void pop_first_list(CommandContext& context, ListEnd end) {
  const auto args = context.args;
  if (reply_if_no_time(context, args.back())) return;
  for (const std::string_view key : args.subspan(1, args.size() - 2)) {
    List list(context.store, key, context.now, Use::kWrite);
    if (reply_if_wrong_type(context, list)) return;
    if (list.empty()) continue;
    BoundedReply bound(context.reply);
    context.reply.array(2);
    context.reply.bulk(key);
    reply_item(context, list.at(end == ListEnd::kFront ? 0 : list.size() - 1));
    if (!bound.is_over()) list.drop(end, 1);
    return;
  }
  context.reply.null_array();
}

void blmove(CommandContext& context) {
  const auto from = end_argument(context, context.args[3]);
  if (!from) return;
  const auto to = end_argument(context, context.args[4]);
  if (to && !reply_if_no_time(context, context.args[5])) move(context, *from, *to);
}

void blmpop(CommandContext& context) {
  const auto parsed = pop_arguments(context, context.args.subspan(2), "left", "right");
  if (parsed && !reply_if_no_time(context, context.args[1])) pop_any_list(context, *parsed);
}

void brpoplpush(CommandContext& context) {
  if (!reply_if_no_time(context, context.args[3])) move(context, ListEnd::kBack, ListEnd::kFront);
}

void lmove(CommandContext& context) {
  const auto from = end_argument(context, context.args[3]);
  if (!from) return;
  const auto to = end_argument(context, context.args[4]);
  if (to) move(context, *from, *to);
}

void rpoplpush(CommandContext& context) {
  move(context, ListEnd::kBack, ListEnd::kFront);
}

void lmpop(CommandContext& context) {
  if (const auto parsed = pop_arguments(context, context.args.subspan(1), "left", "right"))
    pop_any_list(context, *parsed);
}

}  // namespace

constinit const HandlerTable kListMovesHandlers = {
    {CommandId::kBlmove, blmove},
    {CommandId::kBlmpop, blmpop},
    {CommandId::kBlpop, with<pop_first_list, ListEnd::kFront>},
    {CommandId::kBrpop, with<pop_first_list, ListEnd::kBack>},
    {CommandId::kBrpoplpush, brpoplpush},
    {CommandId::kLmove, lmove},
    {CommandId::kLmpop, lmpop},
    {CommandId::kRpoplpush, rpoplpush},
};

}  // namespace ringhold::handlers
