#include "common/base/password_text.h"

#include <algorithm>
#include <utility>

namespace ringhold {

namespace {

bool has_unusual_blank(std::string_view text) {
  // The first and last character of each range. UTF-8 sorts like the characters that it encodes.
  constexpr std::pair<std::string_view, std::string_view> kRanges[] = {
      {"\x01", "\x1F"},     {"\x7F", "\x7F"},     {"\xC2\x80", "\u00A0"}, {"\u00AD", "\u00AD"},
      {"\u2000", "\u200F"}, {"\u2028", "\u2029"}, {"\u202F", "\u202F"},   {"\u205F", "\u2060"},
      {"\u3000", "\u3000"}, {"\uFEFF", "\uFEFF"}};
  for (; !text.empty(); text.remove_prefix(1)) {
    const auto has_next = [text](const auto& range) {
      const std::string_view next = text.substr(0, range.first.size());
      return range.first <= next && next <= range.second;
    };
    if (std::ranges::any_of(kRanges, has_next)) return true;
  }
  return false;
}

bool is_quoted(std::string_view text) {
  constexpr std::pair<std::string_view, std::string_view> kQuotes[] = {
      {"\"", "\""}, {"'", "'"}, {"\u201C", "\u201D"}, {"\u2018", "\u2019"}, {"\u201E", "\u201C"}};
  return std::ranges::any_of(kQuotes, [text](const auto& quotes) {
    return text.size() > quotes.first.size() && text.starts_with(quotes.first) &&
           text.ends_with(quotes.second);
  });
}

}  // namespace

std::string_view why_password_is_doubtful(std::string_view password) {
  if (password.find(" #") != std::string_view::npos || password.find("\t#") != std::string_view::npos)
    return "seems to be followed by a comment";
  if (password.starts_with(' ')) return "begins with a blank";
  if (password.ends_with(' ')) return "ends with a blank";
  if (has_unusual_blank(password)) return "has a tab, a no-break space or an invisible character";
  return is_quoted(password) ? "is in quotation marks" : "";
}

}  // namespace ringhold
