// The longest common subsequence of two strings (the LCS command).
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace ringhold {

struct LcsRange {
  std::uint32_t first;
  std::uint32_t last;  // included
};

// A run of bytes that both strings have and that is part of the subsequence.
struct LcsMatch {
  LcsRange a;
  LcsRange b;
  std::uint32_t length() const { return a.last - a.first + 1; }
};

struct Lcs {
  std::uint32_t length = 0;
  std::string text;
  std::vector<LcsMatch> matches;  // from the ends of the strings to their beginnings
};

// What Redis's table of intermediate lengths takes for strings of these sizes: it refuses what is too much,
// so callers do so too. This one takes a 32nd of it, but for very short strings.
std::uint64_t lcs_table_bytes(std::size_t a_size, std::size_t b_size);
// The memory that longest_common_subsequence really takes, at most.
std::uint64_t lcs_scratch_bytes(std::size_t a_size, std::size_t b_size);

// Precondition: lcs_table_bytes() is a size that can be allocated. Time and memory grow with the product of
// the sizes: 100,000 bytes with 1,000 others take some milliseconds.
Lcs longest_common_subsequence(std::string_view a, std::string_view b);

}  // namespace ringhold
