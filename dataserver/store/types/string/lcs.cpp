#include "dataserver/store/types/string/lcs.h"

#include <algorithm>
#include <array>
#include <bit>
#include <utility>

namespace ringhold {

namespace {

// Where the longest common subsequence of the first i bytes of a and the first j bytes of b is longer than
// that with one byte less of b. One bit says it, and 64 of a row are worked out at once: H. Hyyrö,
// "Bit-parallel LCS-length computation revisited", 2004. There a bit is clear where it grows.
class GrowthTable {
 public:
  GrowthTable(std::string_view a, std::string_view b)
      : width_(b.size()), words_(b.size() / 64 + 1), rows_((a.size() + 1) * words_, ~std::uint64_t{0}) {
    const Places places(a, b, words_);
    for (std::size_t i = 0; i < a.size(); ++i) fill(i + 1, places.of(a[i]));
  }
  bool grows(std::size_t i, std::size_t j) const {
    return (rows_[i * words_ + (j - 1) / 64] >> ((j - 1) % 64) & 1U) == 0;
  }
  std::uint32_t length() const {
    const std::uint64_t* last = rows_.data() + rows_.size() - words_;
    const std::uint64_t beyond = ~std::uint64_t{0} << (width_ % 64);
    std::size_t length = 0;
    for (std::size_t word = 0; word < words_; ++word)
      length +=
          static_cast<std::size_t>(std::popcount(~(word + 1 == words_ ? last[word] | beyond : last[word])));
    return static_cast<std::uint32_t>(length);
  }

 private:
  // For each byte that a has, a bit for each place in b where it stands.
  class Places {
   public:
    Places(std::string_view a, std::string_view b, std::size_t words) {
      std::array<bool, 256> seen{};
      for (const char byte : a) {
        if (std::exchange(seen[index(byte)], true)) continue;
        starts_[index(byte)] = bits_.size();
        bits_.resize(bits_.size() + words);
      }
      for (std::size_t j = 0; j < b.size(); ++j) {
        if (seen[index(b[j])]) bits_[starts_[index(b[j])] + j / 64] |= std::uint64_t{1} << (j % 64);
      }
    }
    const std::uint64_t* of(char byte) const { return bits_.data() + starts_[index(byte)]; }

   private:
    static std::size_t index(char byte) { return static_cast<unsigned char>(byte); }

    std::array<std::size_t, 256> starts_{};
    std::vector<std::uint64_t> bits_;
  };

  void fill(std::size_t i, const std::uint64_t* places) {
    std::uint64_t* row = rows_.data() + i * words_;
    const std::uint64_t* above = row - words_;
    bool carry = false;
    for (std::size_t word = 0; word < words_; ++word) {
      std::uint64_t sum = 0;
      const bool first = __builtin_add_overflow(above[word], above[word] & places[word], &sum);
      const bool second = __builtin_add_overflow(sum, std::uint64_t{carry}, &sum);
      carry = first || second;
      row[word] = sum | (above[word] & ~places[word]);
    }
  }

  std::size_t width_;
  std::size_t words_;
  std::vector<std::uint64_t> rows_;  // the first one is of no byte of a
};

// Collects matched pairs, met from the ends of the strings, into ranges.
class MatchCollector {
 public:
  explicit MatchCollector(std::vector<LcsMatch>& matches) : matches_(matches) {}
  void pair(std::uint32_t i, std::uint32_t j) {
    if (open_ && current_.a.first == i + 1 && current_.b.first == j + 1) {
      current_.a.first = i;
      current_.b.first = j;
      return;
    }
    close();
    current_ = {{i, i}, {j, j}};
    open_ = true;
  }
  void close() {
    if (open_) matches_.push_back(current_);
    open_ = false;
  }

 private:
  std::vector<LcsMatch>& matches_;
  LcsMatch current_{};
  bool open_ = false;
};

}  // namespace

std::uint64_t lcs_table_bytes(std::size_t a_size, std::size_t b_size) {
  return (std::uint64_t{a_size} + 1) * (b_size + 1) * sizeof(std::uint32_t);
}

// The rows, the places of each byte that `a` may have, and a match for each byte of the shorter string.
std::uint64_t lcs_scratch_bytes(std::size_t a_size, std::size_t b_size) {
  const std::uint64_t row_bytes = (b_size / 64 + 1) * sizeof(std::uint64_t);
  return (a_size + 1 + 3 * std::min<std::size_t>(a_size, 256)) * row_bytes +
         3 * std::min(a_size, b_size) * (sizeof(LcsMatch) + 1);
}

// Among equally long subsequences, goes back the way that Redis does, so that texts and ranges are the same.
Lcs longest_common_subsequence(std::string_view a, std::string_view b) {
  const GrowthTable table(a, b);
  Lcs lcs;
  lcs.length = table.length();
  MatchCollector collector(lcs.matches);
  auto i = static_cast<std::uint32_t>(a.size());
  auto j = static_cast<std::uint32_t>(b.size());
  while (i > 0 && j > 0) {
    if (a[i - 1] == b[j - 1]) {
      --i;
      --j;
      lcs.text.push_back(a[i]);
      collector.pair(i, j);
    } else {
      collector.close();
      table.grows(i, j) ? --i : --j;
    }
  }
  collector.close();
  std::reverse(lcs.text.begin(), lcs.text.end());
  return lcs;
}

}  // namespace ringhold
