// Arguments and replies that several list commands share.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "dataserver/commands/bounded_reply.h"
#include "dataserver/commands/handler.h"
#include "dataserver/store/lists.h"

namespace ringhold {

// Parses LEFT or RIGHT. Nullopt after replying with an error.
std::optional<ListEnd> end_argument(CommandContext& context, std::string_view word);

// Replies with an array of `count` items, beginning at `index`.
void reply_items(CommandContext& context, BoundedReply& bound, const lists::List& list, std::size_t index,
                 std::size_t count, ListEnd towards);
// Removes up to `count` items from one end and replies with them, the outermost first. If they are too large
// for one reply, removes none and replies with an error. Precondition: the list is not empty.
void pop_items(CommandContext& context, BoundedReply& bound, lists::List& list, ListEnd end,
               std::int64_t count);

}  // namespace ringhold
