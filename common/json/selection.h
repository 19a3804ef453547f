// Finds the values that a path names in a canonical document.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "common/json/budget.h"
#include "common/json/path.h"

namespace ringhold::json {

// Where a value stands in its document.
struct Match {
  std::uint32_t start = 0;  // of its name, or of itself if it has none
  std::uint32_t at = 0;
  std::uint32_t end = 0;
  std::uint32_t depth = 0;  // how many arrays and objects it is in

  std::string_view in(std::string_view document) const { return document.substr(at, end - at); }
};
using Matches = std::vector<Match>;

// In the order of RFC 9535. A union may name a value twice, and `..` one within another.
Matches select(std::string_view document, const Path& path, Budget& budget);
// The matches of the path without its last selector. Precondition: it is definite, and not the root.
Matches select_parent(std::string_view document, const Path& path, Budget& budget);

// Sorts them by their places, and drops repeated ones.
void sort_by_place(Matches& matches);
// The same, and drops those that are within others.
void keep_outermost(Matches& matches);

}  // namespace ringhold::json
