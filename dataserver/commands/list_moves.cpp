// Commands that take items out of one of several lists: LMOVE, RPOPLPUSH and LMPOP, and their kin that wait.
// These do not wait here: see common/command/rows_waiting.h.
#include <string>

#include "common/command/pop_options.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/bounded_reply.h"
#include "dataserver/commands/command_events.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/commands/list_replies.h"

namespace ringhold::handlers {

namespace {

using lists::List;

ListEnd list_end(bool is_front) {
  return is_front ? ListEnd::kFront : ListEnd::kBack;
}

void move_item(CommandContext& context, CommandId id) {
  const auto pop = parse_pop(command_row(id), context.args);
  if (reply_if_invalid(context, pop)) return;
  const std::string_view source_key = context.args[1];
  const std::string_view target_key = context.args[2];
  const List source(context.store, source_key, context.now, Use::kWrite);
  if (reply_if_wrong_type(context, source)) return;
  if (source.empty()) return context.reply.null();
  IntText scratch;
  const std::string item(source.at(pop->from_front ? 0 : source.size() - 1).text(scratch));

  List target(context.store, target_key, context.now, Use::kWrite);
  if (reply_if_wrong_type(context, target)) return;
  constexpr std::size_t kBulkFramingMax = 16;
  if (context.store.level() >= kLevelOfWholeResults &&
      item.size() + kBulkFramingMax > reply_bytes_left(context))
    return context.reply.error(kTooLargeToReply);
  // A list that is moved around within itself never becomes empty meanwhile; one item stays where it is.
  const bool stays = source_key == target_key && pop->from_front == pop->to_front;
  const std::string_view pushed[] = {item};
  if (stays) {
    context.store.count_for_watch(context.store.hash(source_key));
  } else {
    target.push(list_end(pop->to_front), pushed);
  }
  tell_key_event(context, pop->to_front ? "lpush" : "rpush", KeyEventClass::kList, target_key);
  tell_key_event(context, pop->from_front ? "lpop" : "rpop", KeyEventClass::kList, source_key);
  if (!stays) List(context.store, source_key, context.now, Use::kWrite).drop(list_end(pop->from_front), 1);
  context.reply.bulk(item);
}

// Calls take(list, key, bound, options) for the first list that exists, after the head of the reply.
template <typename Take>
void pop_first_list(CommandContext& context, CommandId id, const Take& take) {
  const auto pop = parse_pop(command_row(id), context.args);
  if (reply_if_invalid(context, pop)) return;
  for (const std::string_view key : pop->keys) {
    List list(context.store, key, context.now, Use::kWrite);
    if (reply_if_wrong_type(context, list)) return;
    if (list.empty()) continue;
    BoundedReply bound(context.reply);
    context.reply.array(2);
    context.reply.bulk(key);
    return take(list, key, bound, *pop);
  }
  context.reply.null_array();
}

void pop_counted_items(CommandContext& context, CommandId id) {
  pop_first_list(context, id,
                 [&](List& list, std::string_view key, BoundedReply& bound, const PopOptions& pop) {
                   pop_items(context, bound, list, key, list_end(pop.from_front), pop.count);
                 });
}

void pop_one_item(CommandContext& context, CommandId id, ListEnd end) {
  pop_first_list(context, id, [&](List& list, std::string_view key, BoundedReply& bound, const PopOptions&) {
    reply_item(context, list.at(end == ListEnd::kFront ? 0 : list.size() - 1));
    drop_popped(context, bound, list, key, end, 1);
  });
}

}  // namespace

constinit const HandlerTable kListMovesHandlers = {
    {CommandId::kBlmove, with<move_item, CommandId::kBlmove>},
    {CommandId::kBlmpop, with<pop_counted_items, CommandId::kBlmpop>},
    {CommandId::kBlpop, with<pop_one_item, CommandId::kBlpop, ListEnd::kFront>},
    {CommandId::kBrpop, with<pop_one_item, CommandId::kBrpop, ListEnd::kBack>},
    {CommandId::kBrpoplpush, with<move_item, CommandId::kBrpoplpush>},
    {CommandId::kLmove, with<move_item, CommandId::kLmove>},
    {CommandId::kLmpop, with<pop_counted_items, CommandId::kLmpop>},
    {CommandId::kRpoplpush, with<move_item, CommandId::kRpoplpush>},
};

}  // namespace ringhold::handlers
