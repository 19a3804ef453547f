#include "common/base/whole_number.h"

#include <charconv>
#include <cmath>

namespace ringhold {

std::optional<std::uint64_t> parse_whole_number(std::string_view text) {
  constexpr double kFirstInexact = 0x1p53;  // 2^53 + 1 is rounded to this, too.
  double number = 0;
  const char* const end = text.data() + text.size();
  const auto [stop, code] = std::from_chars(text.data(), end, number);
  if (code != std::errc{} || stop != end) return std::nullopt;
  if (std::signbit(number) || number >= kFirstInexact || std::trunc(number) != number) return std::nullopt;
  return static_cast<std::uint64_t>(number);
}

}  // namespace ringhold
