// OptionReader: the base of parsers that keep their first error, so that a handler can check its keys before
// it replies with that error.
#pragma once

#include <algorithm>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "common/base/release_level.h"
#include "common/base/text.h"

namespace ringhold {

struct ParsedOptions {
  std::string error;                 // The first error, or empty if the arguments are valid.
  ReleaseLevel level = kFirstLevel;  // The highest level that any option before the error needs.
};

inline bool is_keyword(std::string_view word, std::string_view name) {
  return word.size() == name.size() && equals_ignore_case(word, name);
}
// Returns true if any word equals `name`. effects_of() uses this test to skip a parser when the relevant
// option is absent.
inline bool has_keyword(std::span<const std::string_view> words, std::string_view name) {
  return std::ranges::any_of(words, [name](std::string_view word) { return is_keyword(word, name); });
}

class OptionReader {
 public:
  // Options that need a higher release level than `level` count as unknown, as they did in the releases of
  // that level.
  OptionReader(std::span<const std::string_view> words, ReleaseLevel level, ParsedOptions& parsed)
      : words_(words), level_(level), parsed_(parsed) {}

  // Returns the number of words that have not been consumed yet.
  std::size_t left() const { return words_.size(); }
  bool has_more() const { return !words_.empty() && parsed_.error.empty(); }
  // Consumes and returns the next `count` words. Precondition: at least `count` words are left.
  std::span<const std::string_view> next(std::size_t count) {
    return std::exchange(words_, words_.subspan(count)).first(count);
  }
  std::string_view next() { return next(1).front(); }

  // Consumes the next word if it is `name`, and at least `values` words follow it.
  bool take_keyword(std::string_view name, std::size_t values = 0, ReleaseLevel since = kFirstLevel) {
    if (left() <= values || !is_keyword(words_.front(), name) || level_ < since) return false;
    parsed_.level = std::max(parsed_.level, since);
    next();
    return true;
  }
  void fail(std::string_view error) {
    if (parsed_.error.empty()) parsed_.error = error;
  }

 private:
  std::span<const std::string_view> words_;
  ReleaseLevel level_;
  ParsedOptions& parsed_;
};

}  // namespace ringhold
