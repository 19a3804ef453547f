// Glob patterns as Redis matches them (KEYS, SCAN MATCH, CONFIG GET): * ? [abc] [^abc] [a-z] and \x for a
// plain x.
//
// A pattern is parsed once and can then be matched with many texts. Parsing converts each class to a set of
// bytes, so the length of classes does not matter later. Matching never backtracks further than the last
// star: it finds the parts between stars one after the other, each at its first possible place. This takes
// linear time for plain parts; for others, each 64 characters cost one more step per byte.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"

namespace ringhold {

enum class GlobCase : std::uint8_t { kExact, kIgnore };  // kIgnore: ASCII letters only

class Glob {
 public:
  // An error, for the client, if the pattern is beyond limits::kPatternBytesMax or kPatternSearchMax.
  static Result<Glob> parse(std::string_view pattern, GlobCase letter_case = GlobCase::kExact);

  // An upper bound of the memory that the parsed pattern takes.
  static std::size_t bytes_for(std::string_view pattern);

  // Whether the whole text matches.
  bool matches(std::string_view text) const;

 private:
  // The characters before, between or after stars. Each matches exactly one byte.
  struct Part {
    std::size_t first = 0;  // of characters_ and bytes_
    std::size_t size = 0;
    bool plain = true;      // only plain bytes
    std::size_t masks = 0;  // for a part between stars that is not plain: the index of its masks
  };
  // The bytes that one character of the pattern matches.
  struct ByteSet {
    std::uint64_t words[4] = {};
    void add(unsigned char byte) { words[byte / 64] |= std::uint64_t{1} << (byte % 64); }
    bool has(unsigned char byte) const { return (words[byte / 64] >> (byte % 64) & 1) != 0; }
  };
  static constexpr std::uint16_t kPlain = 0;  // in characters_: the byte in bytes_; else a set, from 1 on

  Glob() = default;
  void add_plain(char byte, GlobCase letter_case);
  void add_set(const ByteSet& set);
  static ByteSet read_class(std::string_view pattern, std::size_t& at, GlobCase letter_case);
  void end_part();
  Result<void> prepare_search();
  void make_masks(Part& part);
  bool fits(const Part& part, std::string_view text) const;
  std::size_t find(const Part& part, std::string_view text) const;

  std::string bytes_;
  std::vector<std::uint16_t> characters_;
  std::vector<ByteSet> sets_;
  std::vector<Part> parts_;
  // For parts between stars: for each byte, a bit for each character of the part that matches it.
  std::vector<std::uint64_t> masks_;
  bool matches_empty_ = false;
};

}  // namespace ringhold
