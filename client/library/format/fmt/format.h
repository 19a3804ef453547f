// The small part of fmt that the client library uses, so that the library needs nothing but OpenSSL.
//
// Every build of ringhold::client uses this header. A function, type or format that it lacks does not
// compile.
#pragma once

#include <array>
#include <charconv>
#include <concepts>
#include <cstddef>
#include <string>
#include <string_view>
#include <type_traits>

// The inline namespace keeps these symbols apart from those of an application's own fmt.
namespace fmt {
inline namespace ringhold_subset {

// A replacement field: {}, or an integer padded with zeros, such as {:04} and {:02x}.
struct Field {
  std::size_t width = 0;
  int base = 10;
};

// This function is not constexpr, so an unsupported format causes a compile error that shows its name.
inline void this_format_is_not_supported_in_the_client_library() {}

// Removes the text before the next field, and passes each character to `put`. {{ and }} stand for a brace.
template <typename Put>
constexpr void take_literal(std::string_view& text, Put put) {
  while (!text.empty()) {
    const bool is_escape = text.starts_with("{{") || text.starts_with("}}");
    if (text.front() == '{' && !is_escape) return;
    put(text.front());
    text.remove_prefix(is_escape ? 2 : 1);
  }
}

constexpr Field take_field(std::string_view& text) {
  const auto take = [&text](std::string_view prefix) {
    if (!text.starts_with(prefix)) return false;
    text.remove_prefix(prefix.size());
    return true;
  };
  Field field;
  if (take("{}")) return field;
  if (take("{:0") && text.front() >= '1' && text.front() <= '9') {
    field.width = static_cast<std::size_t>(text.front() - '0');
    text.remove_prefix(1);
    if (take("x")) field.base = 16;
    if (take("}")) return field;
  }
  this_format_is_not_supported_in_the_client_library();
  return field;
}

template <typename... Args>
struct CheckedFormat {
  consteval CheckedFormat(const char* format) : text(format) {  // NOLINT(google-explicit-constructor)
    std::string_view rest = text;
    for (std::size_t i = 0; i < sizeof...(Args); ++i) {
      take_literal(rest, [](char) {});
      take_field(rest);
    }
    take_literal(rest, [](char) {});
    if (!rest.empty()) this_format_is_not_supported_in_the_client_library();
  }

  std::string_view text;
};

template <typename... Args>
using format_string = CheckedFormat<std::decay_t<Args>...>;  // NOLINT(readability-identifier-naming)

inline void append(std::string& out, Field /*field*/, std::string_view value) {
  out.append(value);
}

template <std::integral T>
void append(std::string& out, Field field, T value) {
  if (std::is_same_v<T, char> && field.width == 0) return out.push_back(static_cast<char>(value));
  std::array<char, 24> buffer{};
  const std::string_view digits(
      buffer.data(), std::to_chars(buffer.data(), buffer.data() + buffer.size(), value, field.base).ptr);
  const std::size_t after_sign = out.size() + (digits.starts_with('-') ? 1 : 0);
  out.append(digits);
  if (digits.size() < field.width) out.insert(after_sign, field.width - digits.size(), '0');
}

template <typename... Args>
std::string format(format_string<Args...> format, Args&&... args) {
  std::string out;
  const auto put = [&out](char c) { out.push_back(c); };
  ((take_literal(format.text, put), append(out, take_field(format.text), args)), ...);
  take_literal(format.text, put);
  return out;
}

}  // namespace ringhold_subset
}  // namespace fmt
