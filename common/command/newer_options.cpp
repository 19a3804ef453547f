#include "common/command/newer_options.h"

#include <algorithm>

#include "common/base/text.h"
#include "common/command/scan_options.h"

namespace ringhold {

namespace {

// The number at args[at], but no more than there are words.
std::size_t count_of_words(std::span<const std::string_view> args, std::size_t at) {
  return at < args.size() ? std::min<std::uint64_t>(parse_uint64(args[at]).value_or(0), args.size()) : 0;
}

}  // namespace

void aggregate_effects(const CommandRow& row, std::span<const std::string_view> args, Effects& effects) {
  const auto counter = static_cast<std::size_t>(row.keys.numkeys_at);
  for (std::size_t at = counter + 1 + count_of_words(args, counter); at + 1 < args.size(); ++at) {
    if (equals_ignore_case(args[at], "aggregate") && equals_ignore_case(args[at + 1], "count"))
      effects.level = kLevelOfRedis88;
  }
}

void geosearch_effects(const CommandRow& row, std::span<const std::string_view> args, Effects& effects) {
  for (auto at = static_cast<std::size_t>(row.keys.last) + 1; at < args.size(); ++at) {
    if (equals_ignore_case(args[at], "bypolygon")) effects.level = kLevelOfRedis88;
    if (equals_ignore_case(args[at], "frommember")) ++at;
  }
}

void hsetex_effects(const CommandRow& /*row*/, std::span<const std::string_view> args, Effects& effects) {
  for (std::size_t at = 2; at < args.size(); ++at) {
    if (equals_ignore_case(args[at], "nx") || equals_ignore_case(args[at], "xx"))
      effects.level = kLevelOfRedis88;
    if (equals_ignore_case(args[at], "fields")) at += 1 + 2 * count_of_words(args, at + 1);
  }
}

void zscan_effects(const CommandRow& /*row*/, std::span<const std::string_view> args, Effects& effects) {
  const Result<ScanOptions> options = parse_scan_options(args.subspan(3), ScanOf::kScoredMembers);
  if (options && !options->has_values) effects.level = kLevelOfRedis88;
}

}  // namespace ringhold
