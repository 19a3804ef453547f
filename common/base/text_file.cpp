#include "common/base/text_file.h"

#include <algorithm>
#include <array>
#include <cwchar>
#include <locale>
#include <utility>

#include "common/base/text.h"
#include "common/base/utf8.h"

namespace ringhold {

namespace {

constexpr std::string_view kMark = byte_order_mark(TextEncoding::kUtf8);

// The standard library converts between UTF-16 and UTF-8. Unlike iconv, it loads no module at run time.
using Utf16Codec = std::codecvt<char16_t, char8_t, std::mbstate_t>;

const Utf16Codec& utf16_codec() {
  return std::use_facet<Utf16Codec>(std::locale::classic());
}

// Leaves out an odd last byte.
std::u16string utf16_units(std::string_view bytes, TextEncoding encoding) {
  std::u16string units;
  for (; bytes.size() >= 2; bytes.remove_prefix(2)) {
    const auto first = static_cast<unsigned char>(bytes[0]);
    const auto second = static_cast<unsigned char>(bytes[1]);
    units += static_cast<char16_t>(encoding == TextEncoding::kUtf16Le ? second << 8U | first
                                                                      : first << 8U | second);
  }
  return units;
}

std::string utf16_bytes(std::u16string_view units, TextEncoding encoding) {
  std::string bytes;
  for (const char16_t unit : units) {
    const char low = static_cast<char>(unit & 0xFFU);
    const char high = static_cast<char>(unit >> 8U);
    bytes += encoding == TextEncoding::kUtf16Le ? low : high;
    bytes += encoding == TextEncoding::kUtf16Le ? high : low;
  }
  return bytes;
}

std::size_t line_of(std::string_view text, std::size_t at) {
  return 1 + static_cast<std::size_t>(
                 std::count(text.begin(), text.begin() + static_cast<std::ptrdiff_t>(at), '\n'));
}

// What ends a line at the beginning of `text`, or nothing. "\r\r\n" is what was converted twice.
std::string_view line_end_at(std::string_view text) {
  if (text.starts_with('\n')) return text.substr(0, 1);
  const std::size_t returns = std::min(text.find_first_not_of('\r'), text.size());
  const bool has_newline = returns > 0 && returns < text.size() && text[returns] == '\n';
  return text.substr(0, has_newline ? returns + 1 : returns);
}

std::string_view first_line_end(std::string_view text) {
  const std::string_view end = line_end_at(text.substr(std::min(text.find_first_of("\r\n"), text.size())));
  if (end.empty() || end == "\n") return "\n";
  return end.ends_with('\n') ? "\r\n" : "\r";
}

// Marks in front of lines go, too.
std::string with_plain_lines(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  while (!text.empty()) {
    while (text.starts_with(kMark)) text.remove_prefix(kMark.size());
    const std::size_t end = std::min(text.find_first_of("\r\n"), text.size());
    out += text.substr(0, end);
    text.remove_prefix(end);
    const std::string_view line_end = line_end_at(text);
    out.append(line_end.ends_with('\n') ? 1 : line_end.size(), '\n');
    text.remove_prefix(line_end.size());
  }
  return out;
}

// The word around a byte, for a message.
std::string_view word_around(std::string_view line, std::size_t at) {
  constexpr std::string_view kEnds = " \t\"'=,:;";
  const std::size_t before = line.find_last_of(kEnds, at);
  const std::size_t begin = before == std::string_view::npos ? 0 : before + 1;
  return line.substr(begin, std::min(line.find_first_of(kEnds, at), line.size()) - begin);
}

}  // namespace

Result<void> TextDecoder::decode(std::string_view bytes, std::string& out) {
  if (passes_through()) {
    out += bytes;
    return {};
  }
  held_ += bytes;
  if (!is_known_) read_mark();
  if (!is_known_) return {};
  if (form_.encoding != TextEncoding::kUtf8) return decode_utf16(out);
  out += std::exchange(held_, {});
  return {};
}

Result<void> TextDecoder::finish(std::string& out) {
  if (form_.encoding == TextEncoding::kUtf8) {
    out += std::exchange(held_, {});
    return {};
  }
  if (auto decoded = decode_utf16(out); !decoded) return decoded;
  if (held_.empty()) return {};
  return Error{"the text is in UTF-16 and ends within a character; save the file as UTF-8"};
}

// Removes the mark. The encoding stays unknown while the bytes so far are only the beginning of a mark.
void TextDecoder::read_mark() {
  for (const TextEncoding encoding : {TextEncoding::kUtf8, TextEncoding::kUtf16Le, TextEncoding::kUtf16Be}) {
    const std::string_view mark = byte_order_mark(encoding);
    if (held_.starts_with(mark)) {
      form_ = {.encoding = encoding, .has_mark = true};
      held_.erase(0, mark.size());
      break;
    }
    if (mark.starts_with(held_)) return;
  }
  is_known_ = true;
}

Result<void> TextDecoder::decode_utf16(std::string& out) {
  const std::u16string units = utf16_units(held_, form_.encoding);
  std::u8string text(3 * units.size(), u8'\0');
  std::mbstate_t state{};
  const char16_t* read_end = nullptr;
  char8_t* written_end = nullptr;
  const auto result = utf16_codec().out(state, units.data(), units.data() + units.size(), read_end,
                                        text.data(), text.data() + text.size(), written_end);
  out.append(text.data(), written_end);
  held_.erase(0, 2 * static_cast<std::size_t>(read_end - units.data()));
  if (result != Utf16Codec::error) return {};
  return Error{"the text looks like UTF-16, but is damaged here; save the file as UTF-8"};
}

Result<TextFile> read_text(std::string_view bytes) {
  TextDecoder decoder;
  std::string text;
  Result<void> decoded = decoder.decode(bytes, text);
  if (decoded) decoded = decoder.finish(text);
  TextFile file{with_plain_lines(text), decoder.form()};
  file.form.line_end = first_line_end(text);
  if (!decoded) return error_at(line_of(file.text, file.text.size()), "{}", decoded.error().message);
  if (const std::size_t zero = file.text.find('\0'); zero != std::string::npos) {
    return error_at(line_of(file.text, zero), "there is a zero byte: {}", kZeroByteCause);
  }
  return file;
}

std::string write_text(std::string_view text, const TextForm& form) {
  std::string lines;
  for (const char c : text) c == '\n' ? lines.append(form.line_end) : lines.append(1, c);
  if (form.has_mark) lines.insert(0, kMark);
  if (form.encoding == TextEncoding::kUtf8 || !is_utf8(lines)) return lines;
  const std::u8string utf8(lines.begin(), lines.end());
  std::u16string units(utf8.size(), u'\0');
  std::mbstate_t state{};
  const char8_t* read_end = nullptr;
  char16_t* written_end = nullptr;
  utf16_codec().in(state, utf8.data(), utf8.data() + utf8.size(), read_end, units.data(),
                   units.data() + units.size(), written_end);
  return utf16_bytes({units.data(), written_end}, form.encoding);
}

Result<void> check_utf8(std::string_view text, std::size_t first_line) {
  const std::size_t bad = utf8_prefix(text);
  if (bad == text.size()) return {};
  const std::size_t begin = text.substr(0, bad).find_last_of('\n') + 1;  // npos + 1 is 0
  const std::string_view line = text.substr(begin, text.find('\n', bad) - begin);
  return error_at(first_line - 1 + line_of(text, bad),
                  "'{}' is not UTF-8, and its code page is unknown; save the file as UTF-8",
                  printable(word_around(line, bad - begin)));
}

std::string_view describe_lookalike(std::string_view text) {
  struct Lookalike {
    std::string_view character;
    std::string_view description;
  };
  constexpr std::string_view kQuote = "a typographic quotation mark; write \" instead";
  constexpr std::string_view kBlank = "a no-break space; write an ordinary one";
  static constexpr std::array<Lookalike, 13> kLookalikes = {{
      {"\xE2\x80\x98", kQuote},  // U+2018 to U+201F: ‘ ’ ‚ ‛ “ ” „ ‟
      {"\xE2\x80\x99", kQuote},
      {"\xE2\x80\x9A", kQuote},
      {"\xE2\x80\x9B", kQuote},
      {"\xE2\x80\x9C", kQuote},
      {"\xE2\x80\x9D", kQuote},
      {"\xE2\x80\x9E", kQuote},
      {"\xE2\x80\x9F", kQuote},
      {"\xC2\xAB", kQuote},  // « »
      {"\xC2\xBB", kQuote},
      {"\xC2\xA0", kBlank},
      {"\xE2\x80\xAF", kBlank},
      {"\xE3\x80\x80", "a full-width space; write an ordinary one"},
  }};
  for (const Lookalike& known : kLookalikes) {
    if (text.starts_with(known.character)) return known.description;
  }
  // U+FF01 to U+FF5E are ASCII's characters as East Asian input methods write them.
  const bool has_three_bytes = !text.empty() && utf8_sequence_length(text) == 3;
  const char32_t character = has_three_bytes ? decode_utf8(text.substr(0, 3)) : 0;
  return character >= 0xFF01 && character <= 0xFF5E ? "a full-width character; write the ordinary one" : "";
}

}  // namespace ringhold
