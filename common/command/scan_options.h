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
  std::size_t count = 10;  // Always at least 1.
  std::optional<Glob> pattern;
  std::optional<std::string_view> type;  // Only SCAN has this option.
  bool has_values = true;                // False after NOVALUES (HSCAN) or NOSCORES (ZSCAN).

  bool matches(std::string_view name) const { return !pattern || pattern->matches(name); }
};

// What a scan command iterates over: SCAN, HSCAN, SSCAN or ZSCAN, in this order.
enum class ScanOf : std::uint8_t { kKeys, kFields, kMembers, kScoredMembers };
// Parses [MATCH pattern] [COUNT count]. SCAN also accepts [TYPE type], HSCAN accepts [NOVALUES], and ZSCAN
// accepts [NOSCORES].
Result<ScanOptions> parse_scan_options(std::span<const std::string_view> words, ScanOf of);

// Refines the default effects of a scan command from its options. See CommandRow::effects.
void effects_of_scan(const CommandRow& row, std::span<const std::string_view> args, Effects& effects);

}  // namespace ringhold
