// Quotes the words of a command that a message advises, so that the command works when it is pasted.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

namespace ringhold {

inline std::string shell_quoted(std::string_view word) {
  std::string text = "'";
  for (const char c : word) text += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return text + "'";
}

// Adds quotes only if a shell would otherwise split or expand the word.
inline std::string shell_word(std::string_view word) {
  const auto is_plain = [](unsigned char c) {
    return c >= 0x80 || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           std::string_view("@%+=:,./_-").contains(static_cast<char>(c));
  };
  return !word.empty() && std::ranges::all_of(word, is_plain) ? std::string(word) : shell_quoted(word);
}

}  // namespace ringhold
