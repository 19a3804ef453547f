// Large replies of commands that read collections and strings. They are written piece by piece (ReplySource),
// so that other clients do not have to wait, and show the value as it was when the command was executed.
//
// Each function returns false and does nothing if the reply is not large or the caller does not support
// pieces; the command then writes it at once.
#pragma once

#include <cstddef>
#include <cstdint>

#include "dataserver/commands/handler.h"
#include "dataserver/store/keyspace/entry.h"
#include "dataserver/store/types/list/chunked_list.h"
#include "dataserver/store/types/member_table.h"

namespace ringhold {

// Bytes of a string, as a bulk string.
bool reply_slowly(CommandContext& context, const Entry& string, std::size_t first, std::size_t count);

// Items of a list, as an array, front to back.
bool reply_slowly(CommandContext& context, ChunkedList& list, std::size_t first, std::size_t count);

// All members of a set, or the fields of a hash, its values, or both.
enum class MemberReplyForm : std::uint8_t { kSet, kFields, kValues, kMap };
bool reply_slowly(CommandContext& context, MemberTable& members, MemberReplyForm what);

}  // namespace ringhold
