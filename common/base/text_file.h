// Reads text files that people write: settings, passwords, commands. Editors, shells and spreadsheets save
// text in different encodings; this converts it to UTF-8 with '\n' as line end.
//
// Only a byte-order mark selects an encoding. Notepad and PowerShell write one in front of UTF-16. Everything
// without a mark is returned unchanged, also text in a code page: use check_utf8 to get an error for a value.
#pragma once

#include <fmt/format.h>

#include <cstddef>
#include <string>
#include <string_view>

#include "common/base/result.h"

namespace ringhold {

enum class TextEncoding { kUtf8, kUtf16Le, kUtf16Be };

constexpr std::string_view byte_order_mark(TextEncoding encoding) {
  if (encoding == TextEncoding::kUtf8) return "\xEF\xBB\xBF";
  return encoding == TextEncoding::kUtf16Le ? "\xFF\xFE" : "\xFE\xFF";
}

// The end of every error about a zero byte in text.
inline constexpr std::string_view kZeroByteCause =
    "this is UTF-16 without a byte-order mark, or is not text; save the file as UTF-8";

// The form in which a file was saved, so that it can be written again in the same form.
struct TextForm {
  TextEncoding encoding = TextEncoding::kUtf8;
  bool has_mark = false;
  std::string_view line_end = "\n";  // the first one in it: "\n", "\r\n" or "\r"
  bool operator==(const TextForm&) const = default;
};

struct TextFile {
  std::string text;
  TextForm form;
};

// An error that begins with the line: "line 7: ".
template <typename... Args>
Error error_at(std::size_t line, fmt::format_string<Args...> format, Args&&... args) {
  return {fmt::format("line {}: {}", line, fmt::format(format, std::forward<Args>(args)...))};
}

// Decodes the whole content of a file. Errors, made by error_at, do not quote the content: a zero byte, which
// is never part of a text, and damaged UTF-16. Byte-order marks are removed at the beginning of every line,
// where they remain if files are concatenated.
Result<TextFile> read_text(std::string_view bytes);
// The reverse, for text whose lines end with '\n'. Text that is not valid UTF-8 is not converted to UTF-16.
std::string write_text(std::string_view text, const TextForm& form);

// An error with the line, the word, and what to do, if `text` is not UTF-8. `first_line` is the number of its
// first line.
Result<void> check_utf8(std::string_view text, std::size_t first_line = 1);

// If `text` begins with a character that word processors, web pages or input methods use instead of an ASCII
// one: its description, with advice. Else empty.
std::string_view describe_lookalike(std::string_view text);

// Decodes text that arrives in pieces, for instance from a pipe.
class TextDecoder {
 public:
  // Appends decoded text to `out`. The first bytes are kept while they may be the beginning of a mark.
  Result<void> decode(std::string_view bytes, std::string& out);
  // The end of the text: appends what is left.
  Result<void> finish(std::string& out);

  // Whether decode() returns all further bytes unchanged, so that it need not be called.
  bool passes_through() const { return is_known_ && form_.encoding == TextEncoding::kUtf8; }
  // The form of the text, without its line end, which is unknown.
  const TextForm& form() const { return form_; }

 private:
  void read_mark();
  Result<void> decode_utf16(std::string& out);

  TextForm form_;
  bool is_known_ = false;
  std::string held_;  // bytes before the encoding is known, or a part of a character
};

}  // namespace ringhold
