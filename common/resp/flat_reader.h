// FlatReader reads a complete reply of a known shape, one element after the other. It knows only arrays, bulk
// strings and integers that are not negative, and is several times faster than the ReplyParser.
//
// A function returns nullopt if the next element is not what it asks for. The reader is of no use afterwards.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace ringhold {

class FlatReader {
 public:
  struct Bulk {
    std::string_view text;
    std::string_view raw;  // The whole element.
  };

  explicit FlatReader(std::string_view reply) : at_(reply.data()), end_(reply.data() + reply.size()) {}

  bool at_end() const { return at_ == end_; }
  // Returns the number of the array's elements, which follow.
  std::optional<std::uint64_t> array() { return header('*'); }
  std::optional<std::uint64_t> integer() { return header(':'); }
  [[gnu::always_inline]] std::optional<Bulk> bulk() {
    const char* const begin = at_;
    const std::optional<std::uint64_t> size = header('$');
    if (!size || *size > left()) return std::nullopt;
    const std::string_view text(at_, *size);
    at_ += *size;
    if (!line_end()) return std::nullopt;
    return Bulk{text, {begin, at_}};
  }

 private:
  std::size_t left() const { return static_cast<std::size_t>(end_ - at_); }
  [[gnu::always_inline]] bool line_end() {
    if (left() < 2 || at_[0] != '\r' || at_[1] != '\n') return false;
    at_ += 2;
    return true;
  }
  [[gnu::always_inline]] std::optional<std::uint64_t> header(char type) {
    constexpr std::ptrdiff_t kDigitsMax = 18;  // No number of this length overflows.
    if (at_end() || *at_ != type) return std::nullopt;
    const char* const first = at_ + 1;
    const char* digit = first;
    std::uint64_t number = 0;
    for (; digit != end_ && *digit >= '0' && *digit <= '9'; ++digit)
      number = number * 10 + static_cast<std::uint64_t>(*digit - '0');
    at_ = digit;
    if (digit == first || digit - first > kDigitsMax || !line_end()) return std::nullopt;
    return number;
  }

  const char* at_;
  const char* end_;
};

}  // namespace ringhold
