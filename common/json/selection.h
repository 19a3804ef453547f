// Finds the values that a path names in a canonical document.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "common/json/budget.h"
#include "common/json/path.h"

namespace ringhold::json {

// The position of a value in its document.
struct Match {
  std::uint32_t start = 0;  // The offset of the value's name, or equal to `at` if it has no name.
  // The offset of the value's first byte.
  std::uint32_t at = 0;
  std::uint32_t end = 0;
  std::uint32_t depth = 0;  // The number of arrays and objects that enclose the value.

  std::string_view in(std::string_view document) const { return document.substr(at, end - at); }
};
using Matches = std::vector<Match>;

// Returns the matches in the order of RFC 9535. A union may match a value twice, and `..` may match values
// that are nested in each other.
Matches select(std::string_view document, const Path& path, Budget& budget);
// Returns the matches of the path without its last selector. Precondition: the path is definite and not the
// root.
Matches select_parent(std::string_view document, const Path& path, Budget& budget);

// Sorts the matches by offset, and removes duplicates.
void sort_by_offset(Matches& matches);
// Like sort_by_offset(), but also removes matches that are nested in other matches.
void keep_outermost(Matches& matches);

}  // namespace ringhold::json
