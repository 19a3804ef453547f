// InfoWriter: builds INFO's text: sections of "name:value" lines, in Redis's format.
#pragma once

#include <fmt/format.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

namespace ringhold {

class InfoWriter {
 public:
  // "# Server", with an empty line in front of it unless it is the first one.
  void section(std::string_view title) {
    text_ += fmt::format("{}# {}\r\n", text_.empty() ? "" : "\r\n", title);
  }
  template <typename Value>
  void field(std::string_view name, const Value& value) {
    line(name, fmt::to_string(value));
  }
  // `decimals`: digits after the point.
  void decimal(std::string_view name, double value, int decimals) {
    text_ += fmt::format("{}:{:.{}f}\r\n", name, value, decimals);
  }
  // `name` in bytes, and `name`_human.
  void bytes(std::string_view name, std::uint64_t value);

  std::string take() { return std::move(text_); }

 private:
  void line(std::string_view name, std::string_view value);

  std::string text_;
};

// "512B", "1.50K", "2.00G", like Redis's bytesToHuman.
std::string human_bytes(std::uint64_t bytes);

}  // namespace ringhold
