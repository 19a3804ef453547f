#include "common/resp/double_text.h"

#include <charconv>
#include <cmath>
#include <cstdint>
#include <nlohmann/detail/conversions/to_chars.hpp>

namespace ringhold {

void DoubleText::append(std::string_view text) {
  size_ += text.copy(bytes_.data() + size_, bytes_.size() - size_);
}

void DoubleText::append_zeros(int count) {
  for (; count > 0; --count) append("0");
}

template <typename... Arguments>
void DoubleText::append_number(Arguments... arguments) {
  const char* end = std::to_chars(bytes_.data() + size_, bytes_.data() + bytes_.size(), arguments...).ptr;
  size_ = static_cast<std::size_t>(end - bytes_.data());
}

// Redis uses an exponent in place of more than 7 zeros at the end. It also uses one for more than 6 decimals, unless
// the exponent would be between -3 and 3.
void DoubleText::append_scaled(std::string_view digits, int scale) {
  const int whole_digits = static_cast<int>(digits.size()) + scale;
  const int exponent = whole_digits - 1;
  if (scale > 7 || (scale < -6 && std::abs(exponent) > 3)) {
    append(digits.substr(0, 1));
    if (digits.size() > 1) append(".");
    append(digits.substr(1));
    append(exponent < 0 ? "e" : "e+");
    append_number(exponent);
  } else if (scale >= 0) {
    append(digits);
    append_zeros(scale);
  } else if (whole_digits > 0) {
    append(digits.substr(0, static_cast<std::size_t>(whole_digits)));
    append(".");
    append(digits.substr(static_cast<std::size_t>(whole_digits)));
  } else {
    append("0.");
    append_zeros(-whole_digits);
    append(digits);
  }
}

DoubleText DoubleText::shortest(double value) {
  if (!std::isfinite(value) || value == 0) return with_17_digits(value);
  DoubleText text;
  if (std::abs(value) <= 0x1p62 && std::trunc(value) == value) {
    text.append_number(static_cast<std::int64_t>(value));
    return text;
  }
  // Redis finds the digits with Grisu2 (Loitsch, "Printing Floating-Point Numbers Quickly and Accurately with
  // Integers"). For some doubles, std::to_chars finds fewer digits or another last digit.
  std::array<char, 24> digits{};
  int count = 0;
  int scale = 0;
  nlohmann::detail::dtoa_impl::grisu2(digits.data(), count, scale, std::abs(value));
  if (value < 0) text.append("-");
  text.append_scaled({digits.data(), static_cast<std::size_t>(count)}, scale);
  return text;
}

DoubleText DoubleText::with_17_digits(double value) {
  DoubleText text;
  std::isnan(value) ? text.append("nan") : text.append_number(value, std::chars_format::general, 17);
  return text;
}

}  // namespace ringhold
