#include "common/base/text.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <limits>

#include "common/base/utf8.h"

namespace ringhold {

namespace {

char lower(char c) {
  return c >= 'A' && c <= 'Z' ? static_cast<char>(c + ('a' - 'A')) : c;
}
char upper(char c) {
  return c >= 'a' && c <= 'z' ? static_cast<char>(c - ('a' - 'A')) : c;
}

template <typename T>
std::optional<T> parse_exact(std::string_view text) {
  if (text.empty()) return std::nullopt;
  std::string_view digits = text;
  if (digits.front() == '-') digits.remove_prefix(1);
  if (digits.empty()) return std::nullopt;
  if (digits.front() == '0' && (digits.size() > 1 || text.size() > 1)) return std::nullopt;
  T value{};
  const auto [end, code] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (code != std::errc{} || end != text.data() + text.size()) return std::nullopt;
  return value;
}

struct Split {
  std::optional<std::uint64_t> number;
  std::string unit;
};

Split split_number(std::string_view text) {
  std::size_t digits = 0;
  while (digits < text.size() && text[digits] >= '0' && text[digits] <= '9') ++digits;
  return {parse_uint64(text.substr(0, digits)), to_lower(text.substr(digits))};
}

// 0 if it names no unit of time.
std::uint64_t milliseconds_in(std::string_view unit) {
  constexpr std::uint64_t kHourMs = 3'600'000;
  constexpr std::pair<std::string_view, std::uint64_t> kUnits[] = {
      {"ms millisecond milliseconds", 1},    {"s sec secs second seconds", 1000},
      {"m min mins minute minutes", 60'000}, {"h hour hours", kHourMs},
      {"d day days", kHourMs * 24},          {"w week weeks", kHourMs * 24 * 7}};
  for (const auto& [names, ms] : kUnits) {
    for (const std::string_view name : split_at(names, ' ')) {
      if (equals_ignore_case(unit, name)) return ms;
    }
  }
  return 0;
}

// Removes the longest prefix that has only these characters, and returns it.
std::string_view take_run_of(std::string_view& text, std::string_view characters) {
  const std::string_view run = text.substr(0, text.find_first_not_of(characters));
  text.remove_prefix(run.size());
  return run;
}

Result<std::chrono::milliseconds> parse_duration_in(std::string_view text, std::string_view default_unit) {
  // A thousand years bounds every sum that is made with a duration.
  constexpr std::uint64_t kMostMs = 1000ULL * 365 * 24 * 3600 * 1000;
  constexpr std::string_view kDecimalDigits = "0123456789";
  std::string_view rest = text;
  take_run_of(rest, " ");
  const std::string_view whole = take_run_of(rest, kDecimalDigits);
  const std::string_view point = take_run_of(rest, ".");
  const std::string_view decimals = take_run_of(rest, kDecimalDigits);
  take_run_of(rest, " ");
  const std::uint64_t factor = milliseconds_in(rest.empty() ? default_unit : rest);
  const std::string digits = fmt::format("{}{}000", whole, decimals).substr(0, whole.size() + 3);
  std::uint64_t thousandths = 0;
  const bool is_number =
      whole.size() + decimals.size() > 0 && point.size() <= 1 &&
      std::from_chars(digits.data(), digits.data() + digits.size(), thousandths).ec == std::errc{};
  if (!is_number || factor == 0 || thousandths > kMostMs * 1000 / factor) {
    return Error{
        fmt::format("'{}' is not a duration; write for example 250ms, 90s, 5m, 36h or 7d", printable(text))};
  }
  return std::chrono::milliseconds(thousandths * factor / 1000);
}

// An inclusive range of characters. UTF-8 sorts as its code points do.
using CharacterRange = std::pair<std::string_view, std::string_view>;
constexpr CharacterRange kControls[] = {{std::string_view("\0", 1), "\x1f"},
                                        {"\x7f", "\xc2\x9f"},                // DEL, and U+0080 to U+009F
                                        {"\xe2\x80\xa8", "\xe2\x80\xae"},    // U+2028 to U+202E
                                        {"\xe2\x81\xa6", "\xe2\x81\xa9"}};   // U+2066 to U+2069
constexpr CharacterRange kInvisible[] = {{"\xc2\xa0", "\xc2\xa0"},           // U+00A0
                                         {"\xc2\xad", "\xc2\xad"},           // U+00AD
                                         {"\xd8\x9c", "\xd8\x9c"},           // U+061C
                                         {"\xe2\x80\x80", "\xe2\x80\x8f"},   // U+2000 to U+200F
                                         {"\xe2\x80\xaf", "\xe2\x80\xaf"},   // U+202F
                                         {"\xe2\x81\x9f", "\xe2\x81\xaf"},   // U+205F to U+206F
                                         {"\xef\xbb\xbf", "\xef\xbb\xbf"}};  // U+FEFF

bool is_among(std::span<const CharacterRange> ranges, std::string_view character) {
  return std::any_of(ranges.begin(), ranges.end(), [character](const CharacterRange& range) {
    return range.first <= character && character <= range.second;
  });
}

// Returns only the first byte if the text does not begin with valid UTF-8.
std::string_view first_character_of(std::string_view bytes) {
  return bytes.substr(0, std::max<std::size_t>(utf8_sequence_length(bytes), 1));
}

// A malformed byte counts as a control character.
bool is_control(std::string_view character) {
  return utf8_sequence_length(character) == 0 || is_among(kControls, character);
}

void append_character(std::string& text, std::string_view character, bool is_escaped) {
  if (!is_escaped) {
    text += character;
    return;
  }
  for (const char byte : character) text += fmt::format("\\x{:02x}", static_cast<unsigned char>(byte));
}

}  // namespace

std::optional<std::int64_t> parse_int64(std::string_view text) {
  return parse_exact<std::int64_t>(text);
}
std::optional<std::uint64_t> parse_uint64(std::string_view text) {
  return parse_exact<std::uint64_t>(text);
}

bool is_all_digits(std::string_view text) {
  return !text.empty() && text.find_first_not_of("0123456789") == std::string_view::npos;
}

std::optional<std::uint8_t> parse_hex_byte(std::string_view text) {
  std::uint8_t byte = 0;
  const char* end = text.data() + text.size();
  if (text.size() != 2 || std::from_chars(text.data(), end, byte, 16).ptr != end) return std::nullopt;
  return byte;
}

std::string hex_of_bytes(std::span<const std::uint8_t> bytes) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string hex;
  hex.reserve(bytes.size() * 2);
  for (const std::uint8_t byte : bytes) {
    hex += kDigits[byte >> 4U];
    hex += kDigits[byte & 15U];
  }
  return hex;
}

bool equals_ignore_case(std::string_view a, std::string_view b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(),
                    [](char x, char y) { return lower(x) == lower(y); });
}

std::string to_lower(std::string_view text) {
  std::string folded(text);
  std::transform(folded.begin(), folded.end(), folded.begin(), lower);
  return folded;
}

std::string to_upper(std::string_view text) {
  std::string folded(text);
  std::transform(folded.begin(), folded.end(), folded.begin(), upper);
  return folded;
}

Result<std::uint64_t> parse_size(std::string_view text) {
  const auto [number, unit] = split_number(text);
  std::uint64_t factor = 0;
  if (unit.empty() || unit == "b") factor = 1;
  if (unit == "k") factor = 1000;
  if (unit == "kb") factor = 1ULL << 10U;
  if (unit == "m") factor = 1000ULL * 1000;
  if (unit == "mb") factor = 1ULL << 20U;
  if (unit == "g") factor = 1000ULL * 1000 * 1000;
  if (unit == "gb") factor = 1ULL << 30U;
  if (!number || factor == 0 || *number > std::numeric_limits<std::int64_t>::max() / factor) {
    return Error{
        fmt::format("'{}' is not a size; write for example 1000, 64kb, 512mb or 2gb", printable(text))};
  }
  return *number * factor;
}

Result<std::chrono::milliseconds> parse_duration(std::string_view text) {
  return parse_duration_in(text, "s");
}

Result<std::chrono::milliseconds> parse_duration_with_unit(std::string_view text) {
  return parse_duration_in(text, "");
}

std::string_view trim_blanks(std::string_view text) {
  constexpr std::string_view kWhiteSpace = " \t\r\n";
  const std::size_t first = text.find_first_not_of(kWhiteSpace);
  if (first == std::string_view::npos) return {};
  return text.substr(first, text.find_last_not_of(kWhiteSpace) - first + 1);
}

std::string format_bytes(std::uint64_t bytes) {
  constexpr std::array kUnits = {"B", "KB", "MB", "GB", "TB", "PB"};
  constexpr double kStep = 1024;
  auto size = static_cast<double>(bytes);
  std::size_t unit = 0;
  for (; size >= kStep && unit + 1 < kUnits.size(); ++unit) size /= kStep;
  std::array<char, 16> digits{};
  const auto written = std::to_chars(digits.data(), digits.data() + digits.size(), size,
                                     std::chars_format::fixed, unit == 0 ? 0 : 1);
  return fmt::format("{} {}", std::string_view(digits.data(), written.ptr), kUnits[unit]);
}

std::string printable(std::string_view bytes, std::size_t bytes_max) {
  std::string text;
  for (std::size_t at = 0; at < bytes.size();) {
    const std::string_view character = first_character_of(bytes.substr(at));
    at += character.size();
    if (at > bytes_max) return text + "...";
    append_character(text, character, is_control(character) || is_among(kInvisible, character));
  }
  return text;
}

std::string escape_controls(std::string_view bytes) {
  std::string text;
  while (!bytes.empty()) {
    const std::string_view character = first_character_of(bytes);
    append_character(text, character, is_control(character));
    bytes.remove_prefix(character.size());
  }
  return text;
}

std::vector<std::string_view> split_at(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  for (std::size_t at = 0; at <= text.size(); at += parts.back().size() + 1)
    parts.push_back(text.substr(at, text.find(separator, at) - at));
  return parts;
}

std::string_view take_up_to(std::string_view& text, char separator) {
  const std::string_view part = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(text.size(), part.size() + 1));
  return part;
}

std::string_view take_line(std::string_view& text) {
  return take_up_to(text, '\n');
}

}  // namespace ringhold
