// The arguments and replies that SCAN, HSCAN, SSCAN and ZSCAN share.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "common/base/glob.h"
#include "dataserver/commands/handler.h"

namespace ringhold {

struct ScanOptions {
  std::size_t count = 10;  // at least 1
  std::optional<Glob> pattern;
  std::optional<std::string_view> type;  // only for SCAN
  bool has_values = true;                // only for HSCAN

  bool matches(std::string_view name) const { return !pattern || pattern->matches(name); }
};

// These two return nullopt after replying with an error.
std::optional<std::uint64_t> cursor_argument(CommandContext& context, std::string_view text);
std::optional<Glob> pattern_argument(CommandContext& context, std::string_view text);
enum class ScanOf : std::uint8_t { kKeys, kFields, kMembers };
// [MATCH pattern] [COUNT count], for keys [TYPE type], for fields [NOVALUES], from the argument `first` on.
std::optional<ScanOptions> scan_options(CommandContext& context, std::size_t first, ScanOf of);

// Writes the head of the reply: the next cursor, and the header for `count` elements.
void reply_scan_head(CommandContext& context, std::uint64_t cursor, std::size_t count);

}  // namespace ringhold
