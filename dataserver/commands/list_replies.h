// Replies that several list commands share.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "dataserver/commands/bounded_reply.h"
#include "dataserver/commands/handler.h"
#include "dataserver/store/types/list/lists.h"

namespace ringhold {

// Replies with an array of `count` items, beginning at `index`.
void reply_items(CommandContext& context, BoundedReply& bound, const lists::List& list, std::size_t index,
                 std::size_t count, ListEnd towards);
// Removes `count` items from one end of the list at `key`, unless their reply has become too large.
void drop_popped(CommandContext& context, BoundedReply& bound, lists::List& list, std::string_view key,
                 ListEnd end, std::size_t count);
// Replies with up to `count` items from one end, the outermost first, and removes them. Precondition: the
// list is not empty.
void pop_items(CommandContext& context, BoundedReply& bound, lists::List& list, std::string_view key,
               ListEnd end, std::int64_t count);

}  // namespace ringhold
