// Checks JSON text (RFC 8259), and brings it into the one form in which documents are stored. That form is
// frozen: backups hold it, and every replica must make the same bytes of the same command. See README.md.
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
  // The error is a clause such as "expected ',' or '}' at line 1 column 7". If the text is canonical as it
  // is, the result is a view of it.
  static Result<Canonical> of(std::string_view text);

  std::string_view text() const { return rewritten_.empty() ? original_ : rewritten_; }
  // How many arrays and objects are within each other, at most.
  std::uint32_t depth() const { return depth_; }

 private:
  std::string_view original_;
  std::string rewritten_;
  std::uint32_t depth_ = 0;
};

// Whether an error of Canonical::of is about a string or number that other parsers accept: bytes that are not
// UTF-8, half a surrogate pair, or a number beyond all doubles.
bool is_unsupported_value(const Error& error);

// Reads the escape whose backslash is at `at`, appends its character in canonical form, and moves `at` behind
// it. False if it is malformed, or half of a surrogate pair.
bool read_escape(std::string_view text, std::size_t& at, std::string& out);
// The offset behind the number that begins at `at`; nullopt if there is none.
std::optional<std::size_t> number_end(std::string_view text, std::size_t at);

}  // namespace ringhold::json
