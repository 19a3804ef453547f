#include "common/base/utf8.h"

namespace ringhold {

namespace {

unsigned octet_at(std::string_view bytes, std::size_t i) {
  return static_cast<unsigned char>(bytes[i]);
}

// The length of the UTF-8 sequence at `i`, 0 if there is none.
std::size_t sequence_length(std::string_view bytes, std::size_t i) {
  const unsigned lead = octet_at(bytes, i);
  if (lead < 0x80) return 1;
  const std::size_t length = lead >= 0xf0 ? 4 : lead >= 0xe0 ? 3 : 2;
  if (lead < 0xc2 || lead > 0xf4 || i + length > bytes.size()) return 0;
  for (std::size_t k = 1; k < length; ++k) {
    if ((octet_at(bytes, i + k) & 0xc0U) != 0x80U) return 0;
  }
  const unsigned second = octet_at(bytes, i + 1);
  const bool overlong = (lead == 0xe0 && second < 0xa0) || (lead == 0xf0 && second < 0x90);
  const bool surrogate = lead == 0xed && second >= 0xa0;
  const bool too_large = lead == 0xf4 && second >= 0x90;
  return overlong || surrogate || too_large ? 0 : length;
}

}  // namespace

std::size_t utf8_sequence_length(std::string_view bytes) {
  return sequence_length(bytes, 0);
}

std::size_t utf8_prefix(std::string_view bytes) {
  std::size_t i = 0;
  while (i < bytes.size()) {
    const std::size_t length = sequence_length(bytes, i);
    if (length == 0) break;
    i += length;
  }
  return i;
}

bool is_utf8(std::string_view bytes) {
  return utf8_prefix(bytes) == bytes.size();
}

char32_t decode_utf8(std::string_view sequence) {
  const unsigned lead = octet_at(sequence, 0);
  // The first of several bytes begins with one set bit for each byte, followed by a zero bit.
  char32_t code = sequence.size() == 1 ? lead : lead & (0x7fU >> sequence.size());
  for (std::size_t i = 1; i < sequence.size(); ++i) code = code << 6U | (octet_at(sequence, i) & 0x3fU);
  return code;
}

}  // namespace ringhold
