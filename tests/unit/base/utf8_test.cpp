#include "common/base/utf8.h"

#include <doctest/doctest.h>

namespace ringhold {
namespace {

TEST_CASE("UTF-8: the first and last code point of each length have the bytes of RFC 3629") {
  CHECK(encode_utf8(0).view() == std::string_view("\0", 1));
  CHECK(encode_utf8(0x7f).view() == "\x7f");
  CHECK(encode_utf8(0x80).view() == "\xc2\x80");
  CHECK(encode_utf8(0x7ff).view() == "\xdf\xbf");
  CHECK(encode_utf8(0x800).view() == "\xe0\xa0\x80");
  CHECK(encode_utf8(0xffff).view() == "\xef\xbf\xbf");
  CHECK(encode_utf8(0x10000).view() == "\xf0\x90\x80\x80");
  CHECK(encode_utf8(0x10ffff).view() == "\xf4\x8f\xbf\xbf");
}

TEST_CASE("UTF-8: every code point is encoded as a valid sequence, and decoded again") {
  int wrong = 0;
  for (char32_t code = 0; code <= 0x10ffff; ++code) {
    if (code >= 0xd800 && code <= 0xdfff) continue;
    const Utf8Sequence sequence = encode_utf8(code);
    if (utf8_sequence_length(sequence.view()) != sequence.size || decode_utf8(sequence.view()) != code)
      ++wrong;
  }
  CHECK(wrong == 0);
}

}  // namespace
}  // namespace ringhold
