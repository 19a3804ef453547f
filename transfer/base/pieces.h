// Splits lists whose items may be separated by several characters.
#pragma once

#include <algorithm>
#include <string_view>
#include <vector>

namespace ringhold::transfer {

// Returns the parts of `text` between any of the `separators`, without the empty ones.
inline std::vector<std::string_view> pieces_between(std::string_view text, std::string_view separators) {
  std::vector<std::string_view> pieces;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find_first_of(separators), text.size());
    if (end > 0) pieces.push_back(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return pieces;
}

}  // namespace ringhold::transfer
