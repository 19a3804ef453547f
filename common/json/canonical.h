// Validates JSON text (RFC 8259), and converts it to the canonical form in which documents are stored. That
// form must never change: backups contain it, and every replica must produce the same bytes for the same
// command. See README.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/result.h"

namespace ringhold::json {

class Canonical {
 public:
  // Validates `text` and returns its canonical form. An error is a clause such as "expected ',' or '}' at
  // line 1 column 7". If `text` is already canonical, the result is a view into it.
  static Result<Canonical> of(std::string_view text);

  std::string_view text() const { return rewritten_.empty() ? original_ : rewritten_; }
  // Returns the maximum nesting depth of arrays and objects.
  std::uint32_t depth() const { return depth_; }

 private:
  std::string_view original_;
  std::string rewritten_;
  std::uint32_t depth_ = 0;
};

// Returns true if an error of Canonical::of() concerns a value that other parsers accept: a string that is
// not UTF-8, an unpaired surrogate, or a number outside the range of a double.
bool is_unsupported_value(const Error& error);

// Reads the escape sequence whose backslash is at `at`, appends its character to `out` in canonical form, and
// advances `at` past it. Returns false if the sequence is malformed or an unpaired surrogate.
bool read_escape(std::string_view text, std::size_t& at, std::string& out);
// Returns the offset just past the number that begins at `at`, or nullopt if no valid number begins there.
std::optional<std::size_t> number_end(std::string_view text, std::size_t at);

}  // namespace ringhold::json
