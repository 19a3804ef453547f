#include "dataserver/lua/long_brackets.h"

#include <algorithm>
#include <cstddef>

namespace ringhold::lua {

namespace {

// Returns the position after the quoted string that opens at `start`.
std::size_t after_quoted(std::string_view source, std::size_t start) {
  std::size_t at = start + 1;
  while (at < source.size() && source[at] != source[start]) at += source[at] == '\\' ? 2U : 1U;
  return at + 1;
}

// Returns the number of `=` signs in the long bracket at `at`, or nullopt if there is no long bracket.
// `bracket` is `[` or `]`.
std::optional<std::size_t> bracket_level(std::string_view source, std::size_t at, char bracket) {
  if (at >= source.size() || source[at] != bracket) return std::nullopt;
  const std::size_t second = source.find_first_not_of('=', at + 1);
  if (second == std::string_view::npos || source[second] != bracket) return std::nullopt;
  return second - at - 1;
}

// Returns the position of the next closing bracket of this level, or the end of the source.
std::size_t closing_bracket(std::string_view source, std::size_t from, std::size_t level) {
  std::size_t at = source.find(']', from);
  while (at != std::string_view::npos && bracket_level(source, at, ']') != level)
    at = source.find(']', at + 1);
  return std::min(at, source.size());
}

// Returns a bracket level that has more `=` signs than any run in `content`, so that `content` cannot close
// it.
std::size_t unused_level(std::string_view content) {
  std::size_t longest = 0;
  std::size_t run = 0;
  for (const char letter : content) {
    run = letter == '=' ? run + 1 : 0;
    longest = std::max(longest, run);
  }
  return longest + 1;
}

}  // namespace

std::optional<std::string> with_higher_brackets(std::string_view source) {
  if (source.find("[[") == std::string_view::npos) return std::nullopt;
  std::string result;
  std::size_t copied = 0;
  for (std::size_t at = 0; at < source.size();) {
    if (source[at] == '"' || source[at] == '\'') {
      at = after_quoted(source, at);
    } else if (source.substr(at, 2) == "--") {
      at = bracket_level(source, at + 2, '[') ? at + 2 : source.find_first_of("\r\n", at);
    } else if (const auto level = bracket_level(source, at, '[')) {
      const std::size_t begin = at + *level + 2;
      const std::size_t end = closing_bracket(source, begin, *level);
      const std::string_view content = source.substr(begin, end - begin);
      const std::size_t after = std::min(end + *level + 2, source.size());
      if (*level == 0 && content.find("[[") != std::string_view::npos) {
        const std::string equals(unused_level(content), '=');
        result.append(source.substr(copied, at - copied))
            .append("[")
            .append(equals)
            .append("[")
            .append(content);
        if (end < source.size()) result.append("]").append(equals).append("]");
        copied = after;
      }
      at = after;
    } else {
      ++at;
    }
  }
  if (copied == 0) return std::nullopt;
  result.append(source.substr(copied));
  return result;
}

}  // namespace ringhold::lua
