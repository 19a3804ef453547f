// Path: a JSONPath (RFC 9535, without functions), or a legacy path of Redis, taken apart. The grammar is in
// docs/json.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"

namespace ringhold::json {

// One choice among the children of a value. A segment of a path is one selector, or a union of several.
struct Selector {
  enum class Kind : std::uint8_t { kName, kWildcard, kIndex, kSlice, kFilter };
  Kind kind = Kind::kName;
  bool descends = false;     // its segment begins with `..`
  bool ends_segment = true;  // false: the next selector is in the same union
  std::string name = {};     // as a canonical string, with its quotes
  // The index, or the slice. A filter has the index of its expression in `first`.
  std::optional<std::int64_t> first = {};
  std::optional<std::int64_t> end = {};
  std::int64_t step = 1;
};
using Selectors = std::vector<Selector>;

struct Operand {
  enum class Kind : std::uint8_t { kLiteral, kFromCurrent, kFromRoot };
  Kind kind = Kind::kLiteral;
  std::string literal = {};  // canonical
  Selectors selectors = {};
};

struct Expression {
  enum class Kind : std::uint8_t { kAny, kAll, kNot, kExists, kEqual, kLess, kLessOrEqual };
  Kind kind = Kind::kExists;
  // Indexes: of expressions for the first three kinds, and else of operands.
  std::vector<std::size_t> parts = {};
};

struct Path {
  // The error is a clause such as "expected ']' at position 4"; positions count from 1.
  static Result<Path> parse(std::string_view text);
  // A legacy path names one value, where a JSONPath gives an array of all matches.
  static bool is_legacy(std::string_view text) {
    return text != "$" && !text.starts_with("$.") && !text.starts_with("$[");
  }

  bool is_root() const { return selectors.empty(); }
  // Whether it has only single names and indexes, and so at most one match.
  bool is_definite() const;

  Selectors selectors;
  std::vector<Expression> expressions;
  std::vector<Operand> operands;
  // As in Redis, a filter behind a scalar tests that scalar, and an index before the first element means the
  // first. False, as in RFC 9535 and in logs below kLevelOfJsonFilters: neither matches.
  bool is_lenient = true;
  // Its steps follow the size of the document. False, as in those logs: it may use all of its command's.
  bool is_bounded = true;
};

}  // namespace ringhold::json
