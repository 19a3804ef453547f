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

  // These two functions return nullopt if the value is out of range.
  static std::optional<Number> of_integer(Integer value);
  static std::optional<Number> of_double(double value);
  // Returns nullopt if the number is out of range. Precondition: `text` is a number by the grammar of RFC
  // 8259.
  static std::optional<Number> parse(std::string_view text);

  bool is_integer() const { return is_integer_; }
  double as_double() const { return is_integer_ ? static_cast<double>(integer_) : double_; }
  // Appends the canonical text. A double is written with the fewest digits that parse back to the same value,
  // and always has a point or an exponent.
  void append_to(std::string& out) const;

  // The sum or product of two integers is an integer, and is never wrapped or rounded. Both functions return
  // nullopt if the result is out of range.
  std::optional<Number> plus(const Number& other) const;
  std::optional<Number> times(const Number& other) const;
  // Compares the exact values, so 1 equals 1.0.
  std::partial_ordering compare(const Number& other) const;

 private:
  Integer integer_ = 0;
  double double_ = 0;
  bool is_integer_ = true;
};

}  // namespace ringhold::json
