// Text functions that all layers use: exact parsing of numbers, sizes and durations, and comparison without
// case.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"

namespace ringhold {

// Parses a decimal int64 exactly like Redis's string2ll: optional '-', no '+', no blanks, no leading zeros
// (but "0"), nothing after it, no overflow.
std::optional<std::int64_t> parse_int64(std::string_view text);
std::optional<std::uint64_t> parse_uint64(std::string_view text);
// Whether the text consists of one or more decimal digits.
bool is_all_digits(std::string_view text);

// Parses exactly two hexadecimal digits, in either case.
std::optional<std::uint8_t> parse_hex_byte(std::string_view text);
// Writes two lower-case digits for each byte.
std::string hex_of_bytes(std::span<const std::uint8_t> bytes);

// ASCII only, which is enough for command names and options.
bool equals_ignore_case(std::string_view a, std::string_view b);
std::string to_lower(std::string_view text);
std::string to_upper(std::string_view text);
// Removes spaces, tabs and line ends from both ends.
std::string_view trim_blanks(std::string_view text);

// "100", "64kb", "64mb", "1gb" (powers of 1024), "64k", "64m", "1g" (powers of 1000, as in redis.conf).
Result<std::uint64_t> parse_size(std::string_view text);
// "250ms", "2s", "5 minutes", "1.5h", "7d", "2 weeks"; a bare number means seconds. Three decimals count.
Result<std::chrono::milliseconds> parse_duration(std::string_view text);
// The same without bare numbers, for where "7" may well mean days.
Result<std::chrono::milliseconds> parse_duration_with_unit(std::string_view text);

// "512 B", "1.5 GB", in powers of 1024.
std::string format_bytes(std::uint64_t bytes);

// Escapes a name or other bytes of unknown origin for a message or a log line. It is like escape_controls(),
// but also escapes invisible characters, and shortens with "..." after `bytes_max` bytes. Text that is
// escaped already stays as it is, so a name looks the same however many programs have passed it on.
std::string printable(std::string_view bytes, std::size_t bytes_max = 64);
// Makes one line of valid UTF-8 that cannot steer a terminal: control characters, line and paragraph
// separators, overrides of the writing direction and malformed bytes become \xNN. Other text is unchanged.
std::string escape_controls(std::string_view bytes);

// The parts between the separators, with the empty ones.
std::vector<std::string_view> split_at(std::string_view text, char separator);
// Removes the first part and its separator from `text`, and returns the part.
std::string_view take_up_to(std::string_view& text, char separator);
// Removes the first line from `text`, and returns it.
std::string_view take_line(std::string_view& text);

}  // namespace ringhold
