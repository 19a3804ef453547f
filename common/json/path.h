// Path: a parsed JSONPath (RFC 9535, without functions) or legacy Redis path. The grammar is in docs/json.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"

namespace ringhold::json {

// Selects among the children of a value. A segment of a path is one selector, or a union of several.
struct Selector {
  enum class Kind : std::uint8_t { kName, kWildcard, kIndex, kSlice, kFilter };
  Kind kind = Kind::kName;
  bool descends = false;     // True if the selector's segment begins with `..`.
  bool ends_segment = true;  // False if the next selector belongs to the same union.
  std::string name = {};     // A canonical JSON string, including its quotes.
  // For kIndex, `first` is the index. For kSlice, the next three fields are the slice. For kFilter, `first`
  // is an index into Path::expressions.
  std::optional<std::int64_t> first = {};
  std::optional<std::int64_t> end = {};
  std::int64_t step = 1;
};
using Selectors = std::vector<Selector>;

struct Operand {
  enum class Kind : std::uint8_t { kLiteral, kFromCurrent, kFromRoot };
  Kind kind = Kind::kLiteral;
  std::string literal = {};  // In canonical form.
  Selectors selectors = {};
};

struct Expression {
  enum class Kind : std::uint8_t { kAny, kAll, kNot, kExists, kEqual, kLess, kLessOrEqual };
  Kind kind = Kind::kExists;
  // Indexes into Path::expressions for kAny, kAll and kNot, and into Path::operands for the other kinds.
  std::vector<std::size_t> parts = {};
};

struct Path {
  // Parses a path. An error is a clause such as "expected ']' at position 4", where positions count from 1.
  static Result<Path> parse(std::string_view text);
  // Returns true for a legacy path. A legacy path yields one value, whereas a JSONPath yields an array of all
  // matches.
  static bool is_legacy(std::string_view text) {
    return text != "$" && !text.starts_with("$.") && !text.starts_with("$[");
  }

  bool is_root() const { return selectors.empty(); }
  // Returns true if the path has only single names and indexes, so that it has at most one match.
  bool is_definite() const;

  Selectors selectors;
  std::vector<Expression> expressions;
  std::vector<Operand> operands;
  // If true, the path behaves as in Redis: a filter after a scalar tests that scalar, and an index before the
  // first element selects the first element. If false, neither case matches, as in RFC 9535 and in logs below
  // kLevelOfJsonFilters.
  bool is_lenient = true;
  // If true, the work of evaluating the path is limited in proportion to the document's size. If false, as in
  // logs below kLevelOfJsonFilters, the path may use its command's whole Budget.
  bool is_bounded = true;
};

}  // namespace ringhold::json
