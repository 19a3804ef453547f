// Reads canonical JSON text (canonical.h) in place. Values are views into the text.
//
// These functions do not validate the text. For text that is not canonical the results are meaningless, but
// no byte outside the text is read.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

namespace ringhold::json {

enum class Kind : std::uint8_t { kNull, kBoolean, kNumber, kString, kArray, kObject };

// Returns the kind of the value at the beginning of `value`, which may be followed by further text.
inline Kind kind_of(std::string_view value) {
  switch (value.empty() ? 'n' : value.front()) {
    case '{':
      return Kind::kObject;
    case '[':
      return Kind::kArray;
    case '"':
      return Kind::kString;
    case 't':
    case 'f':
      return Kind::kBoolean;
    case 'n':
      return Kind::kNull;
    default:
      return Kind::kNumber;
  }
}
inline bool is_container(Kind kind) {
  return kind == Kind::kArray || kind == Kind::kObject;
}
// Returns the name that JSON.TYPE reports, which distinguishes `integer` from `number`.
std::string_view type_name(std::string_view value);

// Searches eight bytes at once for bytes of a certain kind.
class EightBytes {
 public:
  explicit EightBytes(const char* bytes) {
    std::memcpy(&word_, bytes, sizeof word_);
    if constexpr (std::endian::native == std::endian::big) word_ = std::byteswap(word_);
  }
  // These functions return a mask of the matching bytes, and masks may be combined with `|`. Only the first
  // match in a mask is reliable.
  std::uint64_t equal_to(std::uint8_t byte) const { return below(word_ ^ kOnes * byte, 1); }
  std::uint64_t controls() const { return below(word_, ' '); }
  std::uint64_t beyond_ascii() const { return word_ & kHighBits; }
  // Returns the index of the first match. Precondition: `marks` is not 0.
  static std::size_t first(std::uint64_t marks) {
    return static_cast<std::size_t>(std::countr_zero(marks)) / 8;
  }

 private:
  static constexpr std::uint64_t kOnes = 0x0101010101010101U;
  static constexpr std::uint64_t kHighBits = kOnes << 7U;
  static std::uint64_t below(std::uint64_t word, std::uint8_t bound) {
    return (word - kOnes * bound) & ~word & kHighBits;
  }
  std::uint64_t word_ = 0;
};

// Returns the offset just past the string whose opening quote is at `at`.
inline std::size_t string_end(std::string_view text, std::size_t at) {
  for (++at; at < text.size();) {
    if (at + sizeof(EightBytes) <= text.size()) {
      const EightBytes bytes(text.data() + at);
      const std::uint64_t marks = bytes.equal_to('"') | bytes.equal_to('\\');
      if (marks == 0) {
        at += sizeof(EightBytes);
        continue;
      }
      at += EightBytes::first(marks);
    }
    if (text[at] == '"') return at + 1;
    at += text[at] == '\\' ? 2U : 1U;
  }
  return text.size();
}

std::size_t container_end(std::string_view text, std::size_t at);

// Returns the offset just past the value that begins at `at`. Precondition: at < text.size().
inline std::size_t value_end(std::string_view text, std::size_t at) {
  if (text[at] == '"') return string_end(text, at);
  if (text[at] == '{' || text[at] == '[') return container_end(text, at);
  ++at;
  while (at < text.size() && text[at] != ',' && text[at] != '}' && text[at] != ']') ++at;
  return at;
}

// Steps through the elements of an array, or the members of an object.
class Children {
 public:
  // `at` is the offset in `text` of the array's or object's opening bracket.
  explicit Children(std::string_view text, std::size_t at = 0)
      : text_(text), has_names_(text[at] == '{'), end_(at) {}

  // Advances to the next child. Returns false after the last child.
  bool next() {
    if (!enter()) return false;
    leave_at(value_end(text_, at_));
    return true;
  }
  // next() is enter() followed by leave_at(). Callers use these two directly if they do not need the child's
  // end, or already know it.
  bool enter() {
    if (end_ + 2 >= text_.size() || is_closing(text_[end_]) || is_closing(text_[end_ + 1])) return false;
    start_ = end_ + 1;
    at_ = has_names_ ? string_end(text_, start_) + 1 : start_;
    return at_ < text_.size();
  }
  void leave_at(std::size_t end) { end_ = end; }

  // Returns the member's name including its quotes, or an empty string in an array.
  std::string_view name() const { return {text_.data() + start_, has_names_ ? at_ - start_ - 1 : 0}; }
  std::string_view value() const { return {text_.data() + at_, end_ - at_}; }
  // start() is the offset of the name, at() is the offset of the value, and end() is the offset just past the
  // value.
  std::size_t start() const { return start_; }
  std::size_t at() const { return at_; }
  std::size_t end() const { return end_; }

 private:
  static bool is_closing(char byte) { return byte == '}' || byte == ']'; }

  std::string_view text_;
  bool has_names_;
  std::size_t start_ = 0;
  std::size_t at_ = 0;
  std::size_t end_;
};

std::size_t count_children(std::string_view container);
// Returns the maximum nesting depth of arrays and objects.
std::uint32_t depth_of(std::string_view value);

// Returns the content of a JSON string without quotes and escapes. The result is a view into `string` or
// `scratch`.
std::string_view unescaped(std::string_view string, std::string& scratch);
std::size_t unescaped_size(std::string_view string);
// Appends one byte of a string, escaped as the canonical form requires.
void append_escaped(std::string& out, char byte);
void append_string(std::string& out, std::string_view bytes);

}  // namespace ringhold::json
