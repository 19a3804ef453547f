#include "common/json/number.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <limits>

namespace ringhold::json {

namespace {

// Returns true if a number that is out of range for a double underflows, and false if it overflows.
bool is_tiny(std::string_view text) {
  const std::size_t e = std::min(text.find_first_of("eE"), text.size());
  const std::string_view digits = text.substr(0, e);
  const auto point = static_cast<std::int64_t>(std::min(digits.find('.'), digits.size()));
  const auto first = static_cast<std::int64_t>(digits.find_first_of("123456789"));
  std::int64_t exponent = 0;
  for (const char digit : text.substr(e)) {
    constexpr std::int64_t kFar = std::int64_t{1} << 40U;
    if (digit >= '0' && digit <= '9') exponent = std::min(exponent * 10 + (digit - '0'), kFar);
  }
  return point - first + (text.find('-', e) != std::string_view::npos ? -exponent : exponent) < 0;
}

// Formats a double as Redis does: in plain notation from 1e-5 up to 1e16, and otherwise with an exponent that
// has no plus sign and no padding.
void append_double(std::string& out, double value) {
  char buffer[32];
  const char* end = std::to_chars(buffer, buffer + sizeof buffer, value, std::chars_format::scientific).ptr;
  std::string_view text(buffer, static_cast<std::size_t>(end - buffer));
  if (text.starts_with('-')) {
    out += '-';
    text.remove_prefix(1);
  }
  const std::size_t e = text.find('e');
  int exponent = 0;
  std::from_chars(text.data() + e + (text[e + 1] == '+' ? 2 : 1), end, exponent);
  if (exponent < -5 || exponent >= 16) {
    out.append(text.substr(0, e + 1)).append(std::to_string(exponent));
    return;
  }
  const std::string_view rest = e > 1 ? text.substr(2, e - 2) : std::string_view();
  if (exponent < 0) {
    out.append("0.").append(static_cast<std::size_t>(-exponent - 1), '0').append(1, text[0]).append(rest);
    return;
  }
  const auto whole = static_cast<std::size_t>(exponent);
  out.append(1, text[0]).append(rest.substr(0, whole));
  if (rest.size() > whole) {
    out.append(1, '.').append(rest.substr(whole));
  } else {
    out.append(whole - rest.size(), '0').append(".0");
  }
}

// The comparison is exact, even if no double can represent the integer.
std::partial_ordering compare_mixed(Number::Integer integer, double other) {
  const auto rounded = static_cast<double>(integer);
  if (rounded != other) return rounded <=> other;
  return integer <=> static_cast<Number::Integer>(other);
}

}  // namespace

std::optional<Number> Number::of_integer(Integer value) {
  if (value < std::numeric_limits<std::int64_t>::min() || value > std::numeric_limits<std::uint64_t>::max())
    return std::nullopt;
  Number number;
  number.integer_ = value;
  return number;
}

std::optional<Number> Number::of_double(double value) {
  if (!std::isfinite(value)) return std::nullopt;
  Number number;
  number.double_ = value;
  number.is_integer_ = false;
  return number;
}

std::optional<Number> Number::parse(std::string_view text) {
  const char* end = text.data() + text.size();
  const bool is_negative = text.starts_with('-');
  std::uint64_t magnitude = 0;
  const auto whole = std::from_chars(text.data() + (is_negative ? 1 : 0), end, magnitude);
  // "-0" is parsed as a double, because an integer has no negative zero.
  if (whole.ec == std::errc() && whole.ptr == end && (magnitude != 0 || !is_negative)) {
    if (const auto number = of_integer(is_negative ? -Integer{magnitude} : Integer{magnitude})) return number;
  }
  double value = 0;
  if (std::from_chars(text.data(), end, value).ec == std::errc()) return of_double(value);
  return is_tiny(text) ? of_double(is_negative ? -0.0 : 0.0) : std::nullopt;
}

void Number::append_to(std::string& out) const {
  if (!is_integer_) return append_double(out, double_);
  if (integer_ < 0) out += '-';
  char buffer[24];
  const auto magnitude = static_cast<std::uint64_t>(integer_ < 0 ? -integer_ : integer_);
  out.append(buffer, std::to_chars(buffer, buffer + sizeof buffer, magnitude).ptr);
}

std::optional<Number> Number::plus(const Number& other) const {
  if (is_integer_ && other.is_integer_) return of_integer(integer_ + other.integer_);
  return of_double(as_double() + other.as_double());
}

std::optional<Number> Number::times(const Number& other) const {
  if (!is_integer_ || !other.is_integer_) return of_double(as_double() * other.as_double());
  // Below this bound, the product cannot overflow 128 bits.
  if (std::fabs(as_double() * other.as_double()) > 0x1p65) return std::nullopt;
  return of_integer(integer_ * other.integer_);
}

std::partial_ordering Number::compare(const Number& other) const {
  if (is_integer_ && other.is_integer_) return integer_ <=> other.integer_;
  if (is_integer_) return compare_mixed(integer_, other.double_);
  // NOLINTNEXTLINE(modernize-use-nullptr): the 0 is an operand of <=>
  return other.is_integer_ ? 0 <=> compare_mixed(other.integer_, double_) : double_ <=> other.double_;
}

}  // namespace ringhold::json
