// Finds where characters end, and how many columns they take on a terminal.
//
// Text is treated as UTF-8, whatever the locale is. Invalid bytes and unprintable characters are replaced
// with a visible stand-in, so that no text can move the cursor or change the terminal's colours.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace ringhold::client {

// One code point, or the first byte of an invalid UTF-8 sequence.
struct CodePoint {
  char32_t value = 0;
  std::size_t bytes = 1;
  bool valid = false;
};
// Precondition: `text` is not empty.
CodePoint first_code_point(std::string_view text);

// Returns true if the code point is safe to send to a terminal. Control characters and marks that change the
// writing direction are not.
bool is_shown(char32_t code_point);

// One character as a user perceives it, such as a letter with its accents, or an emoji with its skin tone.
struct Character {
  std::size_t bytes = 0;
  int columns = 0;
  std::string_view text;  // The character's original bytes.
  bool shown = true;  // False if the character is unsafe to print, so that stand_in() is displayed instead.
};
// Precondition: `text` is not empty.
Character first_character(std::string_view text);
// Returns a visible replacement such as "^A" or "\xff". The result takes one column for each of its bytes.
std::string stand_in(std::string_view bytes);

// Returns the offset of the character before `at`. Precondition: at > 0.
std::size_t character_before(std::string_view text, std::size_t at);

int columns_of(std::string_view text);
// Returns the longest prefix of `text` that fits into `columns`.
std::string_view cut_to_columns(std::string_view text, int columns);

}  // namespace ringhold::client
