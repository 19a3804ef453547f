#include "common/base/glob.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>

#include "common/base/limits.h"

namespace ringhold {
namespace {

constexpr std::size_t kBitsPerWord = 64;
constexpr std::size_t kByteValues = 256;

constexpr std::size_t words_for(std::size_t characters) {
  return (characters + kBitsPerWord - 1) / kBitsPerWord;
}

bool is_letter(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

constexpr char kCaseBit = 'a' ^ 'A';

signed char lower_byte(signed char c) {
  return c >= 'A' && c <= 'Z' ? static_cast<signed char>(c | kCaseBit) : c;
}

}  // namespace

Result<Glob> Glob::parse(std::string_view pattern, GlobCase letter_case) {
  if (pattern.size() > limits::kPatternBytesMax) {
    return Error{fmt::format("ERR the pattern is too long: {} bytes; the limit is {}", pattern.size(),
                             limits::kPatternBytesMax)};
  }
  Glob glob;
  glob.parts_.emplace_back();
  for (std::size_t at = 0; at < pattern.size(); ++at) {
    const char c = pattern[at];
    if (c == '*') {
      glob.end_part();
    } else if (c == '?') {
      glob.add_set({{~0ULL, ~0ULL, ~0ULL, ~0ULL}});
    } else if (c == '[') {
      glob.add_set(read_class(pattern, at, letter_case));
    } else {
      if (c == '\\' && at + 1 < pattern.size()) ++at;
      glob.add_plain(pattern[at], letter_case);
    }
  }
  // In Redis 7.0, too, nothing with more than one star matches an empty name.
  glob.matches_empty_ = pattern.empty() || pattern == "*";
  if (const Result<void> prepared = glob.prepare_search(); !prepared) return prepared.error();
  return glob;
}

std::size_t Glob::bytes_for(std::string_view pattern) {
  const auto count = [pattern](char c) {
    return static_cast<std::size_t>(std::count(pattern.begin(), pattern.end(), c));
  };
  const std::size_t parts = count('*') + 1;
  const std::size_t sets = count('?') + count('[');
  const std::size_t searched = parts > 2 ? std::min({parts - 2, sets, limits::kPatternSearchMax}) : 0;
  const std::size_t words =
      searched == 0 ? 0 : searched + std::min(pattern.size(), limits::kPatternSearchMax) / kBitsPerWord;
  // Vectors grow by doubling.
  return sizeof(Glob) + 2 * (3 * pattern.size() + parts * sizeof(Part) + sets * sizeof(ByteSet) +
                             words * kByteValues * sizeof(std::uint64_t));
}

// A class, from its '[' at `at` on, which ends at its ']'. One that is never closed ends with the pattern.
Glob::ByteSet Glob::read_class(std::string_view pattern, std::size_t& at, GlobCase letter_case) {
  ++at;
  const bool negated = at < pattern.size() && pattern[at] == '^';
  if (negated) ++at;
  const bool ignores_case = letter_case == GlobCase::kIgnore;
  ByteSet taken;
  for (; at < pattern.size() && pattern[at] != ']'; ++at) {
    if (pattern[at] == '\\' && at + 1 < pattern.size()) {
      taken.add(static_cast<unsigned char>(pattern[++at]));
    } else if (at + 2 < pattern.size() && pattern[at + 1] == '-') {
      // Signed, as Redis on x86 compares them, so that [a-\xff] means the same.
      auto low = static_cast<signed char>(pattern[at]);
      auto high = static_cast<signed char>(pattern[at + 2]);
      if (low > high) std::swap(low, high);
      if (ignores_case) {
        low = lower_byte(low);
        high = lower_byte(high);
      }
      for (int c = +low; c <= high; ++c) {
        const auto byte = static_cast<signed char>(c);
        if (ignores_case && lower_byte(byte) != byte) continue;
        taken.add(static_cast<unsigned char>(byte));
        if (ignores_case && is_letter(static_cast<char>(byte)))
          taken.add(static_cast<unsigned char>(byte ^ kCaseBit));
      }
      at += 2;
    } else {
      taken.add(static_cast<unsigned char>(pattern[at]));
      if (ignores_case && is_letter(pattern[at]))
        taken.add(static_cast<unsigned char>(pattern[at] ^ kCaseBit));
    }
  }
  if (negated) {
    for (std::uint64_t& word : taken.words) word = ~word;
  }
  return taken;
}

void Glob::add_plain(char byte, GlobCase letter_case) {
  if (letter_case == GlobCase::kIgnore && is_letter(byte)) {
    ByteSet both;
    both.add(static_cast<unsigned char>(byte));
    both.add(static_cast<unsigned char>(byte ^ kCaseBit));
    return add_set(both);
  }
  bytes_.push_back(byte);
  characters_.push_back(kPlain);
  ++parts_.back().size;
}

void Glob::add_set(const ByteSet& set) {
  const bool is_last = !sets_.empty() && std::equal(set.words, set.words + 4, sets_.back().words);
  if (!is_last) sets_.push_back(set);
  bytes_.push_back('\0');
  characters_.push_back(static_cast<std::uint16_t>(sets_.size()));
  ++parts_.back().size;
  parts_.back().plain = false;
}

// Several stars in a row are one.
void Glob::end_part() {
  if (parts_.size() > 1 && parts_.back().size == 0) return;
  parts_.push_back({.first = characters_.size()});
}

// The first and the last part have their places; those between them have to be found.
Result<void> Glob::prepare_search() {
  std::size_t characters = 0;
  for (std::size_t i = 1; i + 1 < parts_.size(); ++i) {
    if (!parts_[i].plain) characters += parts_[i].size;
  }
  if (characters > limits::kPatternSearchMax) {
    return Error{
        fmt::format("ERR the pattern is too complex: the parts with ? or [] between stars have {} characters "
                    "in all; the limit is {}",
                    characters, limits::kPatternSearchMax)};
  }
  for (std::size_t i = 1; i + 1 < parts_.size(); ++i) {
    if (!parts_[i].plain) make_masks(parts_[i]);
  }
  return {};
}

void Glob::make_masks(Part& part) {
  const std::size_t words = words_for(part.size);
  part.masks = masks_.size();
  masks_.resize(masks_.size() + kByteValues * words);
  for (std::size_t i = 0; i < part.size; ++i) {
    const std::uint16_t set = characters_[part.first + i];
    const std::uint64_t bit = std::uint64_t{1} << (i % kBitsPerWord);
    for (std::size_t byte = 0; byte < kByteValues; ++byte) {
      const bool takes = set == kPlain ? static_cast<unsigned char>(bytes_[part.first + i]) == byte
                                       : sets_[set - 1U].has(static_cast<unsigned char>(byte));
      if (takes) masks_[part.masks + byte * words + i / kBitsPerWord] |= bit;
    }
  }
}

// Whether the part matches the beginning of `text`, which is as long or longer.
bool Glob::fits(const Part& part, std::string_view text) const {
  if (part.plain) return std::string_view(bytes_).substr(part.first, part.size) == text.substr(0, part.size);
  for (std::size_t i = 0; i < part.size; ++i) {
    const std::uint16_t set = characters_[part.first + i];
    if (set == kPlain ? bytes_[part.first + i] != text[i]
                      : !sets_[set - 1U].has(static_cast<unsigned char>(text[i])))
      return false;
  }
  return true;
}

// Where the part matches first, or npos. For one that is not plain: Baeza-Yates and Gonnet, "A New Approach
// to Text Searching" (1992). Bit i says that the part's first i + 1 characters match the text up to here.
std::size_t Glob::find(const Part& part, std::string_view text) const {
  if (part.plain) {
    const void* found = ::memmem(text.data(), text.size(), bytes_.data() + part.first, part.size);
    return found == nullptr ? std::string_view::npos
                            : static_cast<std::size_t>(static_cast<const char*>(found) - text.data());
  }
  const std::size_t words = words_for(part.size);
  const std::uint64_t last = std::uint64_t{1} << ((part.size - 1) % kBitsPerWord);
  std::uint64_t state[words_for(limits::kPatternSearchMax)] = {};
  for (std::size_t at = 0; at < text.size(); ++at) {
    const std::uint64_t* mask = &masks_[part.masks + static_cast<unsigned char>(text[at]) * words];
    std::uint64_t carry = 1;
    for (std::size_t i = 0; i < words; ++i) {
      const std::uint64_t shifted = state[i] << 1 | carry;
      carry = state[i] >> (kBitsPerWord - 1);
      state[i] = shifted & mask[i];
    }
    if ((state[words - 1] & last) != 0) return at + 1 - part.size;
  }
  return std::string_view::npos;
}

bool Glob::matches(std::string_view text) const {
  if (text.empty()) return matches_empty_;
  const Part& first = parts_.front();
  const Part& last = parts_.back();
  if (parts_.size() == 1) return text.size() == first.size && fits(first, text);
  if (text.size() < characters_.size() || !fits(first, text)) return false;
  if (!fits(last, text.substr(text.size() - last.size))) return false;
  text = text.substr(first.size, text.size() - first.size - last.size);
  for (std::size_t i = 1; i + 1 < parts_.size(); ++i) {
    const std::size_t at = find(parts_[i], text);
    if (at == std::string_view::npos) return false;
    text.remove_prefix(at + parts_[i].size);
  }
  return true;
}

}  // namespace ringhold
