// The texts that Redis 7.4 makes of a double. They depend on no locale.
#pragma once

#include <array>
#include <cstddef>
#include <string_view>

namespace ringhold {

class DoubleText {
 public:
  // The form of replies: whole numbers up to 2^62 in full, and others with the few digits that tell them from every
  // other double, as in "1.1", "1e-7" and "5e+18". There are also "-0", "inf", "-inf" and "nan".
  static DoubleText shortest(double value);
  // What "%.17g" prints in C, as in "1.1000000000000001".
  static DoubleText with_17_digits(double value);

  std::string_view view() const { return {bytes_.data(), size_}; }

 private:
  DoubleText() = default;
  void append(std::string_view text);
  void append_zeros(int count);
  template <typename... Arguments>
  void append_number(Arguments... arguments);
  // Appends `digits` times 10 to the power of `scale`.
  void append_scaled(std::string_view digits, int scale);

  std::array<char, 40> bytes_;
  std::size_t size_ = 0;
};

}  // namespace ringhold
