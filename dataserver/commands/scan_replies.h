// The parsing of cursors and the writing of replies that SCAN, HSCAN, SSCAN and ZSCAN share.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "common/command/scan_options.h"
#include "dataserver/commands/handler.h"

namespace ringhold {

// Parses a cursor. Returns nullopt after replying with an error.
std::optional<std::uint64_t> cursor_argument(CommandContext& context, std::string_view text);

// Writes the head of the reply: the next cursor, and the header for `count` elements.
void reply_scan_head(CommandContext& context, std::uint64_t cursor, std::size_t count);

}  // namespace ringhold
