// Parsers for scores and for the arguments of ZUNION, ZINTER, ZDIFF, ZINTERCARD and their STORE variants.
#pragma once

#include <cctype>
#include <cerrno>
#include <cmath>
#include <cstdlib>
#include <vector>

#include "common/command/effects.h"
#include "common/command/option_reader.h"
#include "common/types/aggregate.h"

namespace ringhold {

// Parses a score. Rejects surrounding spaces or other characters, NaN, and values that overflow or underflow
// a double.
inline std::optional<double> parse_score(std::string_view text) {
  if (text.empty() || std::isspace(static_cast<unsigned char>(text.front())) != 0) return std::nullopt;
  const std::string terminated(text);
  char* end = nullptr;
  errno = 0;
  const double value = std::strtod(terminated.c_str(), &end);
  if (end != terminated.c_str() + terminated.size() || std::isnan(value)) return std::nullopt;
  if (errno == ERANGE && (std::isinf(value) || value == 0)) return std::nullopt;
  return value;
}

enum class ZsetOperation : std::uint8_t { kUnion, kIntersection, kDifference, kCount };
// Says whether the result is returned to the client, or stored in a key.
enum class ZsetTarget : std::uint8_t { kReply, kKey };

struct ZsetCombination : ParsedOptions {
  std::span<const std::string_view> keys;  // Empty if numkeys is invalid.
  std::vector<double> weights;             // Empty, or one weight for each key.
  zsets::Aggregate aggregate = zsets::Aggregate::kSum;
  bool with_scores = false;
  std::int64_t limit = 0;
};
ZsetCombination parse_zset_combination(std::span<const std::string_view> args, ZsetOperation operation,
                                       ZsetTarget target, ReleaseLevel level);

// Refines the default effects of ZUNION, ZINTER and their variants from their options. See
// CommandRow::effects.
void effects_of_aggregate(const CommandRow& row, std::span<const std::string_view> args, Effects& effects);

}  // namespace ringhold
