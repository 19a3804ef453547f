#include "common/http/byte_range.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/base/text.h"

namespace ringhold {

namespace {

constexpr std::string_view kUnit = "bytes";

// Positions have as many digits as their sender likes: beyond every value, all are alike.
std::uint64_t position(std::string_view digits) {
  constexpr std::uint64_t kBeyondAll = 1ULL << 62U;
  while (digits.size() > 1 && digits.front() == '0') digits.remove_prefix(1);
  return std::min(parse_uint64(digits).value_or(kBeyondAll), kBeyondAll);
}

}  // namespace

std::string single_byte_range(std::string_view range) {
  const std::size_t equals = range.find('=');
  if (equals == std::string_view::npos || !equals_ignore_case(trim_blanks(range.substr(0, equals)), kUnit)) {
    return {};
  }
  // A list may have empty elements (RFC 9110, 5.6.1).
  std::string_view spec = range.substr(equals + 1);
  const auto is_padding = [](char c) { return c == ' ' || c == '\t' || c == ','; };
  while (!spec.empty() && is_padding(spec.front())) spec.remove_prefix(1);
  while (!spec.empty() && is_padding(spec.back())) spec.remove_suffix(1);
  const std::size_t dash = spec.find('-');
  if (dash == std::string_view::npos) return {};
  const std::string_view first = spec.substr(0, dash);
  const std::string_view last = spec.substr(dash + 1);
  if (first.empty()) return is_all_digits(last) ? fmt::format("-{}", position(last)) : "";
  if (!is_all_digits(first)) return {};
  if (last.empty()) return fmt::format("{}-", position(first));
  if (!is_all_digits(last) || position(last) < position(first)) return {};
  return fmt::format("{}-{}", position(first), position(last));
}

std::optional<std::uint64_t> whole_length(std::string_view content_range) {
  const std::string_view text = trim_blanks(content_range);
  if (!equals_ignore_case(text.substr(0, kUnit.size()), kUnit)) return std::nullopt;
  const std::string_view range = trim_blanks(text.substr(kUnit.size()));
  const auto length = parse_uint64(range.substr(range.find('/') + 1));
  // Of an empty file curl says "0--1/0".
  if (!length || range != fmt::format("0-{}/{}", static_cast<std::int64_t>(*length) - 1, *length)) {
    return std::nullopt;
  }
  return length;
}

}  // namespace ringhold
