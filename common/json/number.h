// The numbers of documents: integers from -2^63 to 2^64 - 1, which are exact, and finite doubles.
#pragma once

#include <compare>
#include <optional>
#include <string>
#include <string_view>

namespace ringhold::json {

class Number {
 public:
  __extension__ using Integer = __int128;

  // Nullopt if it is out of range.
  static std::optional<Number> of_integer(Integer value);
  static std::optional<Number> of_double(double value);
  // Likewise. Precondition: `text` is a number by the grammar of RFC 8259.
  static std::optional<Number> parse(std::string_view text);

  bool is_integer() const { return is_integer_; }
  double as_double() const { return is_integer_ ? static_cast<double>(integer_) : double_; }
  // An integer's digits. A double has the fewest digits that read back as it, and a point or an exponent.
  void append_to(std::string& out) const;

  // Two integers give an integer. Nullopt if the result is out of range: nothing wraps around or is rounded.
  std::optional<Number> plus(const Number& other) const;
  std::optional<Number> times(const Number& other) const;
  // By their exact values: 1 equals 1.0.
  std::partial_ordering compare(const Number& other) const;

 private:
  Integer integer_ = 0;
  double double_ = 0;
  bool is_integer_ = true;
};

}  // namespace ringhold::json
