#include "common/base/long_double.h"

#include <cctype>
#include <cerrno>
#include <charconv>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <string>

#include "common/base/limits.h"

namespace ringhold {

namespace {

// Both ways round exactly, so they give the same digits. The first is several times faster.
std::string_view with_17_decimals(long double value, std::span<char> buffer) {
  if (std::fabs(value) < 1e18L && static_cast<double>(value) == value) {
    const auto written = std::to_chars(buffer.data(), buffer.data() + buffer.size(),
                                       static_cast<double>(value), std::chars_format::fixed, 17);
    return {buffer.data(), written.ptr};
  }
  return {buffer.data(),
          static_cast<std::size_t>(std::snprintf(buffer.data(), buffer.size(), "%.17Lf", value))};
}

}  // namespace

std::optional<long double> parse_long_double(std::string_view text) {
  constexpr std::size_t kTextMax = 5 * limits::kKiB;  // as in Redis
  if (text.empty() || text.size() >= kTextMax) return std::nullopt;
  if (std::isspace(static_cast<unsigned char>(text.front())) != 0) return std::nullopt;
  const std::string terminated(text);
  char* end = nullptr;
  errno = 0;
  const long double value = std::strtold(terminated.c_str(), &end);
  if (end != terminated.c_str() + terminated.size()) return std::nullopt;
  if (errno == ERANGE && (std::isinf(value) || value == 0)) return std::nullopt;
  if (errno == EINVAL || std::isnan(value)) return std::nullopt;
  return value;
}

std::string_view format_long_double(long double value, std::span<char> buffer) {
  if (std::isnan(value) || std::isinf(value)) return {};
  std::string_view text = with_17_decimals(value, buffer);
  if (text.find('.') != std::string_view::npos) {
    text.remove_suffix(text.size() - text.find_last_not_of('0') - 1);
    if (text.back() == '.') text.remove_suffix(1);
  }
  if (text == "-0") text.remove_prefix(1);
  return text;
}

}  // namespace ringhold
