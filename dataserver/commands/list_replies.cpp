#include "dataserver/commands/list_replies.h"

#include <algorithm>

#include "dataserver/commands/arguments.h"
#include "dataserver/commands/command_events.h"
#include "dataserver/commands/large_replies.h"

namespace ringhold {

void reply_items(CommandContext& context, BoundedReply& bound, const lists::List& list, std::size_t index,
                 std::size_t count, ListEnd towards) {
  ChunkedList* chunks = towards == ListEnd::kBack ? list.chunks() : nullptr;
  if (chunks != nullptr && reply_slowly(context, *chunks, index, count)) return;
  context.reply.array(count);
  if (count == 0) return;
  list.walk(index, towards, [&](const StringValue& item) {
    if (bound.is_over()) return false;
    reply_item(context, item);
    return --count > 0;
  });
}

void drop_popped(CommandContext& context, BoundedReply& bound, lists::List& list, std::string_view key,
                 ListEnd end, std::size_t count) {
  if (bound.is_over()) return;
  if (count > 0) tell_key_event(context, end == ListEnd::kFront ? "lpop" : "rpop", KeyEventClass::kList, key);
  list.drop(end, count);
}

void pop_items(CommandContext& context, BoundedReply& bound, lists::List& list, std::string_view key,
               ListEnd end, std::int64_t count) {
  const std::size_t popped = std::min(list.size(), static_cast<std::size_t>(count));
  const bool is_front = end == ListEnd::kFront;
  reply_items(context, bound, list, is_front ? 0 : list.size() - 1, popped,
              is_front ? ListEnd::kBack : ListEnd::kFront);
  drop_popped(context, bound, list, key, end, popped);
}

}  // namespace ringhold
