#include "transfer/files/json_exactness.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdint>

#include "common/base/text.h"
#include "common/json/canonical.h"
#include "common/json/text.h"

namespace ringhold::transfer {

namespace {

constexpr std::string_view kIsNotExact = " is not exact: ";

// Removes and returns the next token: a string, a number or a single other byte. Returns an empty string at
// the end of the text.
std::string_view take_json_token(std::string_view& text) {
  text.remove_prefix(std::min(text.find_first_not_of(" \t\r\n"), text.size()));
  const std::string_view token = text.substr(
      0, text.starts_with('"') ? json::string_end(text, 0) : json::number_end(text, 0).value_or(1));
  text.remove_prefix(token.size());
  return token;
}

bool is_number_token(std::string_view token) {
  return json::number_end(token, 0).has_value();
}

// The value 0.digits * 10^exponent. `digits` has no leading or trailing zeros.
struct ExactDecimal {
  explicit ExactDecimal(std::string_view number) {
    const std::size_t e = std::min(number.find_first_of("eE"), number.size());
    digits = number.substr(0, e);
    const bool has_sign = std::erase(digits, '-') > 0;
    const std::size_t whole = std::min(digits.find('.'), digits.size());
    std::erase(digits, '.');
    const std::size_t zeros = digits.find_first_not_of('0');
    digits.erase(digits.find_last_not_of('0') + 1).erase(0, zeros);
    if (digits.empty()) return;
    number.remove_prefix(std::min(number.find_first_not_of("eE+", e), number.size()));
    int power = 0;
    std::from_chars(number.data(), number.data() + number.size(), power);
    exponent = static_cast<std::int64_t>(whole) - static_cast<std::int64_t>(zeros) + power;
    is_negative = has_sign;
  }
  bool operator==(const ExactDecimal&) const = default;

  std::string digits;
  std::int64_t exponent = 0;
  bool is_negative = false;
};

double double_of_token(std::string_view number) {
  double value = 0;
  std::from_chars(number.data(), number.data() + number.size(), value);
  return value;
}

// Returns true if the two texts denote the same number. Valkey prints the result of arithmetic with 17
// digits, so its 0.10000000000000001 equals Ringhold's 0.1.
bool is_same_number(std::string_view given, std::string_view stored) {
  const ExactDecimal value(given);
  return value == ExactDecimal(stored) ||
         (given.find('.') != std::string_view::npos &&
          value == ExactDecimal(fmt::format("{:.16e}", double_of_token(stored))));
}

// True if `stored` is a 16-bit or 32-bit float to which `printed` rounds.
bool is_short_form_of_packed(double printed, double stored) {
  struct Format {
    int fraction_bits;
    int lowest_exponent;
    bool shortens_whole_numbers;
  };
  constexpr Format kFormats[] = {{7, -126, false}, {10, -14, false}, {23, -126, true}};
  return std::ranges::any_of(kFormats, [&](const Format& format) {
    const double unit =
        std::ldexp(1.0, std::max(std::ilogb(stored), format.lowest_exponent) - format.fraction_bits);
    return std::fmod(stored, unit) == 0 && std::fabs(printed - stored) <= unit / 2 &&
           (format.shortens_whole_numbers || stored != std::trunc(stored));
  });
}

bool is_same_token(std::string_view given, std::string_view stored, bool may_be_packed) {
  if (given == stored) return true;
  if (is_number_token(given) && is_number_token(stored)) {
    const bool is_float = stored.find_first_of(".e") != std::string_view::npos;
    return is_same_number(given, stored) ||
           (may_be_packed && is_float &&
            is_short_form_of_packed(double_of_token(given), double_of_token(stored)));
  }
  const Result<json::Canonical> with_our_escapes = json::Canonical::of(given);
  return with_our_escapes && with_our_escapes->text() == stored;
}

std::string describe_tokens(std::string_view given, std::string_view stored) {
  return fmt::format("the {} {} becomes {}", is_number_token(given) ? "number" : "text", printable(given),
                     printable(stored));
}

}  // namespace

std::string describe_rounding(std::string_view text) {
  while (!text.empty()) {
    const std::string_view token = take_json_token(text);
    if (!is_number_token(token)) continue;
    const Result<json::Canonical> stored = json::Canonical::of(token);
    if (stored && !is_same_token(token, stored->text(), /*may_be_packed=*/false))
      return describe_tokens(token, stored->text());
  }
  return {};
}

std::string describe_change(std::string_view printed, std::string_view stored, bool packs_floats) {
  for (bool is_element = false; !printed.empty() || !stored.empty();) {
    const std::string_view theirs = take_json_token(printed);
    const std::string_view ours = take_json_token(stored);
    if (!is_same_token(theirs, ours, packs_floats && is_element)) return describe_tokens(theirs, ours);
    is_element = ours == "[" || ours == ",";
  }
  return {};
}

bool has_huge_integer(std::string_view text) {
  constexpr std::size_t kDigitsMin = 19;
  while (text.size() >= kDigitsMin) {
    const std::string_view token = take_json_token(text);
    if (token.size() >= kDigitsMin && std::fabs(double_of_token(token)) >= 0x1p62) return true;
  }
  return false;
}

std::string not_exact_warning(SourceDatabase database, std::string_view key, std::string_view change) {
  return fmt::format("key '{}' of database {}{}{}", printable(key, 200), database, kIsNotExact, change);
}

std::string_view change_in_warning(std::string_view warning) {
  const std::size_t at = warning.rfind(kIsNotExact);
  return at == std::string_view::npos ? std::string_view() : warning.substr(at + kIsNotExact.size());
}

std::optional<std::string_view> KeyWarnings::add(std::string_view warning) {
  if (all_.size() >= kKeysNamedMax && !change_in_warning(warning).empty() &&
      !all_.contains(std::string(warning)))
    warning = "more keys are not exact than are named here: `ringhold verify` counts them";
  const auto [kept, is_new] = all_.emplace(warning);
  return is_new ? std::optional<std::string_view>(*kept) : std::nullopt;
}

}  // namespace ringhold::transfer
