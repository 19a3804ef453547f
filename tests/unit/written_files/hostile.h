// Draws texts and numbers that formats tend to get wrong.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

#include "common/base/ids.h"
#include "common/reactor/clock.h"
#include "tests/unit/store/random.h"

namespace ringhold::testing {

class Hostile final : public Rng {
 public:
  explicit Hostile(std::uint64_t seed) : random_(seed) {}

  std::uint64_t next() override { return random_.next(); }
  std::uint64_t below(std::uint64_t bound) { return random_.below(bound); }
  bool one_in(std::uint64_t count) { return random_.one_in(count); }
  std::string pick(std::initializer_list<std::string_view> texts) {
    return std::string(texts.begin()[below(texts.size())]);
  }
  // Of any length in bits, and often at the end of that.
  std::uint64_t number(unsigned bits_max = 64) {
    return (one_in(3) ? UINT64_MAX : next()) >> (63 - below(bits_max));
  }
  Id128 id() {
    Id128 id;
    for (std::uint8_t& byte : id.bytes) byte = static_cast<std::uint8_t>(one_in(4) ? 0 : next());
    return id;
  }
  std::string text() {
    std::string text;
    for (std::uint64_t left = below(5); left > 0; --left) text += one_in(5) ? random_.text(1) : piece();
    return text;
  }

 private:
  std::string piece() {
    // Separators of lines and words, escapes, quotes, marks of encodings, and what is almost UTF-8.
    return pick({"a",         "Z",      "7",        "user",     "escaped",  " ",      "\t",
                 "\n",        "\r",     {"\0", 1},  "\x1a",     "\x7f",     "\\",     "\\x41",
                 "\"",        "'",      "#",        "(",        ")",        "*",      "[",
                 "]",         "|",      "/",        ":",        ".",        "-",      "%",
                 ",",         "=",      "\xac\xed", "\xff\xfe", "\xfe\xff", "\xc3",   "\xed\xa0\x80",
                 "\uFEFF",    "\u00A0", "\u200B",   "\u2028",   "\u3000",   "\u201C", "\u00E9",
                 "\U0001F600"});
  }

  TestRandom random_;
};

}  // namespace ringhold::testing
