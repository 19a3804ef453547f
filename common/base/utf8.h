// The UTF-8 codec. It accepts exactly the well-formed sequences of RFC 3629: no surrogates, no overlong
// forms, and nothing above U+10FFFF. The results of JSON commands depend on that, so all replicas must agree.
#pragma once

#include <array>
#include <cstddef>
#include <string_view>

namespace ringhold {

bool is_utf8(std::string_view bytes);
// The length of the longest prefix that is valid UTF-8.
std::size_t utf8_prefix(std::string_view bytes);
// The length of the first character, or 0 if it is not valid UTF-8. Precondition: there is a byte.
std::size_t utf8_sequence_length(std::string_view bytes);

// Returns the code point of a character. Precondition: `sequence` is exactly one valid character.
char32_t decode_utf8(std::string_view sequence);

// The bytes of one character.
struct Utf8Sequence {
  std::array<char, 4> bytes;
  std::size_t size;
  std::string_view view() const { return {bytes.data(), size}; }
};

// Precondition: `code` is at most U+10FFFF, and is not a surrogate.
inline Utf8Sequence encode_utf8(char32_t code) {
  const auto lead = [code](unsigned mark, int shift) { return static_cast<char>(mark | code >> shift); };
  const auto trail = [code](int shift) { return static_cast<char>(0x80U | (code >> shift & 0x3fU)); };
  if (code < 0x80) return {{lead(0, 0)}, 1};
  if (code < 0x800) return {{lead(0xc0, 6), trail(0)}, 2};
  if (code < 0x10000) return {{lead(0xe0, 12), trail(6), trail(0)}, 3};
  return {{lead(0xf0, 18), trail(12), trail(6), trail(0)}, 4};
}

}  // namespace ringhold
