// The parsing of cursors and the writing of replies that SCAN, HSCAN, SSCAN and ZSCAN share.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "common/command/scan_options.h"
#include "dataserver/commands/handler.h"
#include "dataserver/store/types/member_table.h"

namespace ringhold {

// Parses a cursor. Returns nullopt after replying with an error.
std::optional<std::uint64_t> cursor_argument(CommandContext& context, std::string_view text);

// Writes the head of the reply: the next cursor, and the header for `count` elements.
void reply_scan_head(CommandContext& context, std::uint64_t cursor, std::size_t count);

// Writes the whole reply for one step through the members of a table. `reply_value` writes what follows a
// member's name, if the options ask for that; it is null for a set.
void reply_table_scan(CommandContext& context, const MemberTable& table, std::uint64_t cursor,
                      const ScanOptions& options,
                      void (*reply_value)(ReplyWriter&, const Element&) = nullptr);

}  // namespace ringhold
