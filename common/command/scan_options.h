// The options that SCAN, HSCAN, SSCAN and ZSCAN share.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "common/base/glob.h"
#include "common/command/effects.h"

namespace ringhold {

struct ScanOptions {
  std::size_t count = 10;  // at least 1
  std::optional<Glob> pattern;
  std::optional<std::string_view> type;  // only for SCAN
  bool has_values = true;                // only for HSCAN and ZSCAN

  bool matches(std::string_view name) const { return !pattern || pattern->matches(name); }
};

enum class ScanOf : std::uint8_t { kKeys, kFields, kMembers, kScoredMembers };
// [MATCH pattern] [COUNT count], for keys [TYPE type], for fields [NOVALUES], for scored members [NOSCORES].
Result<ScanOptions> parse_scan_options(std::span<const std::string_view> words, ScanOf of);

void scan_effects(const CommandRow& row, std::span<const std::string_view> args, Effects& effects);

}  // namespace ringhold
