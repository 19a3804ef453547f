#include "common/json/canonical.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <map>
#include <utility>
#include <vector>

#include "common/base/utf8.h"
#include "common/json/limits.h"
#include "common/json/number.h"
#include "common/json/text.h"

namespace ringhold::json {

namespace {

constexpr std::string_view kNumberOutOfRange = "number out of range";
constexpr std::string_view kInvalidUtf8 = "invalid UTF-8";
constexpr std::string_view kInvalidEscape = "invalid escape";

bool is_digit_at(std::string_view text, std::size_t at) {
  return at < text.size() && text[at] >= '0' && text[at] <= '9';
}

std::size_t digits_end(std::string_view text, std::size_t at) {
  while (is_digit_at(text, at)) ++at;
  return at;
}

// Returns true if the number is certainly in canonical form. This quick test succeeds for most numbers, and
// saves converting them. It relies on a double preserving any 15 decimal digits.
bool is_surely_canonical(std::string_view number) {
  const bool is_negative = number.starts_with('-');
  if (is_negative) number.remove_prefix(1);
  const std::size_t whole = digits_end(number, 0);
  if (whole == number.size()) return whole <= 18 && !(is_negative && number == "0");
  if (number.size() > 16 || number[whole] != '.' || digits_end(number, whole + 1) != number.size())
    return false;
  return (number.back() != '0' || number.size() == whole + 2) && !number.starts_with("0.00000");
}

// Parses the escape "\uXXXX" at `at`.
std::optional<std::uint32_t> code_unit_at(std::string_view text, std::size_t at) {
  if (at + 6 > text.size() || text.substr(at, 2) != "\\u") return std::nullopt;
  std::uint32_t unit = 0;
  const char* end = text.data() + at + 6;
  return std::from_chars(end - 4, end, unit, 16).ptr == end ? std::optional(unit) : std::nullopt;
}

void append_code_point(std::string& out, std::uint32_t code) {
  if (code < 0x80) return append_escaped(out, static_cast<char>(code));
  const Utf8Sequence sequence = encode_utf8(code);
  for (const char byte : sequence.view()) out += byte;
}

// Detects objects that may contain a name twice. It keeps the hashes of the names in all objects that are
// still open.
class NameHashes {
 public:
  std::size_t size() const { return count_; }

  void add(std::string_view name) {
    constexpr std::uint64_t kOdd = 0x9E3779B97F4A7C15U;
    std::uint64_t hash = name.size();
    std::uint64_t word = 0;
    for (; name.size() >= sizeof word; name.remove_prefix(sizeof word)) {
      std::memcpy(&word, name.data(), sizeof word);
      hash = std::rotl((hash ^ word) * kOdd, 29);
    }
    for (const char byte : name) hash = std::rotl(hash, 8) ^ static_cast<std::uint8_t>(byte);
    if (count_ == capacity_) grow();
    hashes_[count_++] = hash * kOdd;
  }

  // Removes the hashes from index `first` on, and returns true if two of them are equal.
  bool drop_from(std::size_t first) {
    constexpr std::size_t kFewMax = 64;
    std::uint64_t* const begin = hashes_ + first;
    std::uint64_t* const end = hashes_ + std::exchange(count_, first);
    if (static_cast<std::size_t>(end - begin) > kFewMax) {
      std::sort(begin, end);
      return std::adjacent_find(begin, end) != end;
    }
    std::array<std::uint64_t, 8> seen{};
    for (const std::uint64_t* one = begin; one != end; ++one) {
      std::uint64_t& word = seen[*one >> 61U];
      const std::uint64_t bit = std::uint64_t{1} << (*one >> 55U & 63U);
      if ((word & bit) != 0 && std::find(begin, end, *one) != one) return true;
      word |= bit;
    }
    return false;
  }

 private:
  void grow() {
    if (many_.empty()) many_.assign(few_.begin(), few_.end());
    many_.resize(capacity_ *= 2);
    hashes_ = many_.data();
  }

  std::array<std::uint64_t, 128> few_;
  std::vector<std::uint64_t> many_;
  std::uint64_t* hashes_ = few_.data();
  std::size_t capacity_ = few_.size();
  std::size_t count_ = 0;
};

// Validates a JSON text and converts it to canonical form. Input that is already canonical is not copied. The
// output so far is `out_`, followed by the input from `uncopied_from_` on.
class Canonicalizer {
 public:
  explicit Canonicalizer(std::string_view text) : in_(text) {}

  bool read() {
    if (!read_value(0)) return false;
    skip_blanks();
    if (at_ < in_.size()) return fail("trailing characters");
    if (uncopied_from_ > 0) flush(at_);
    return (uncopied_from_ > 0 ? out_.size() : at_) <= limits::kDocumentBytesMax ||
           fail(limits::kBeyondDocumentLimits);
  }

  Error error() const {
    const std::string_view before = in_.substr(0, at_);
    return {fmt::format("{} at line {} column {}", cause_, std::ranges::count(before, '\n') + 1,
                        at_ - (before.rfind('\n') + 1) + 1)};
  }
  std::string take_output() { return std::move(out_); }
  std::uint32_t depth() const { return deepest_; }
  bool may_repeat_names() const { return may_repeat_names_; }

 private:
  char peek() const { return at_ < in_.size() ? in_[at_] : '\0'; }
  bool fail(std::string_view cause) {
    cause_ = cause;
    return false;
  }
  bool expected(std::string_view cause) { return fail(at_ < in_.size() ? cause : "unexpected end of text"); }

  void flush(std::size_t end) {
    if (uncopied_from_ == 0) out_.reserve(std::min(in_.size(), limits::kDocumentBytesMax));
    out_.append(in_.data() + uncopied_from_, end - uncopied_from_);
    uncopied_from_ = end;
  }
  std::size_t output_size() const { return out_.size() + (at_ - uncopied_from_); }

  void skip_blanks() {
    const auto is_blank = [](char byte) {
      return byte == ' ' || byte == '\n' || byte == '\r' || byte == '\t';
    };
    if (peek() > ' ' || !is_blank(peek())) [[likely]]
      return;
    flush(at_);
    while (is_blank(peek())) ++at_;
    uncopied_from_ = at_;
  }

  bool read_value(std::uint32_t depth) {
    skip_blanks();
    switch (peek()) {
      case '"':
        return read_string();
      case '{':
      case '[':
        return read_container(depth + 1);
      case 't':
        return read_word("true");
      case 'f':
        return read_word("false");
      case 'n':
        return read_word("null");
      default:
        return read_number();
    }
  }

  bool read_word(std::string_view word) {
    if (!in_.substr(at_).starts_with(word)) return fail("expected value");
    at_ += word.size();
    return true;
  }

  bool read_number() {
    const std::optional<std::size_t> end = number_end(in_, at_);
    if (!end)
      return peek() == '-' || is_digit_at(in_, at_) ? fail("invalid number") : expected("expected value");
    const std::string_view text = in_.substr(at_, *end - at_);
    if (!is_surely_canonical(text)) {
      const std::optional<Number> number = Number::parse(text);
      if (!number) return fail(kNumberOutOfRange);
      flush(at_);
      number->append_to(out_);
      uncopied_from_ = *end;
    }
    at_ = *end;
    return true;
  }

  bool read_string() {
    for (++at_;;) {
      for (; at_ + sizeof(EightBytes) <= in_.size(); at_ += sizeof(EightBytes)) {
        const EightBytes bytes(in_.data() + at_);
        const std::uint64_t marks =
            bytes.equal_to('"') | bytes.equal_to('\\') | bytes.controls() | bytes.beyond_ascii();
        if (marks == 0) continue;
        at_ += EightBytes::first(marks);
        break;
      }
      if (peek() == '"') break;
      if (!read_character()) return false;
    }
    ++at_;
    return true;
  }

  bool read_character() {
    if (static_cast<std::uint8_t>(peek()) < ' ') return expected("control character in a string");
    if (peek() != '\\') {
      const std::size_t length = utf8_sequence_length(in_.substr(at_));
      at_ += length;
      return length > 0 || fail(kInvalidUtf8);
    }
    flush(at_);
    if (!read_escape(in_, at_, out_)) return fail(kInvalidEscape);
    uncopied_from_ = at_;
    return out_.size() <= limits::kDocumentBytesMax || fail(limits::kBeyondDocumentLimits);
  }

  bool read_name() {
    skip_blanks();
    if (peek() != '"') return expected("key must be a string");
    const std::size_t start = at_;
    const std::size_t output_start = output_size();
    if (!read_string()) return false;
    const bool was_rewritten = uncopied_from_ > start;
    if (was_rewritten) flush(at_);
    names_.add(was_rewritten ? std::string_view(out_).substr(output_start) : in_.substr(start, at_ - start));
    skip_blanks();
    if (peek() != ':') return expected("expected ':'");
    ++at_;
    return true;
  }

  bool read_container(std::uint32_t depth) {
    if (depth > limits::kDocumentDepthMax) return fail(limits::kBeyondDocumentLimits);
    deepest_ = std::max(deepest_, depth);
    const bool is_object = in_[at_++] == '{';
    const char closing = is_object ? '}' : ']';
    const std::size_t first_name = names_.size();
    skip_blanks();
    for (bool has_more = peek() != closing; has_more; at_ += has_more ? 1 : 0) {
      if ((is_object && !read_name()) || !read_value(depth)) return false;
      if (output_size() > limits::kDocumentBytesMax) return fail(limits::kBeyondDocumentLimits);
      skip_blanks();
      has_more = peek() == ',';
    }
    if (peek() != closing) return expected(is_object ? "expected ',' or '}'" : "expected ',' or ']'");
    ++at_;
    if (is_object && names_.drop_from(first_name)) may_repeat_names_ = true;
    return true;
  }

  std::string_view in_;
  std::size_t at_ = 0;
  std::size_t uncopied_from_ = 0;
  std::string out_;
  std::string_view cause_;
  std::uint32_t deepest_ = 0;
  NameHashes names_;
  bool may_repeat_names_ = false;
};

// Appends the value at `at` without duplicate names, and returns the offset past it. A duplicate name keeps
// its first position and its last value.
std::size_t append_without_repeats(std::string& out, std::string_view text, std::size_t at) {
  const Kind kind = kind_of(text.substr(at));
  if (!is_container(kind)) {
    const std::size_t end = value_end(text, at);
    out += text.substr(at, end - at);
    return end;
  }
  const std::size_t start = out.size();
  std::map<std::string_view, std::size_t> places;
  // The offset in `out` and the size of each member.
  std::vector<std::pair<std::size_t, std::size_t>> members;
  bool has_repeats = false;
  Children children(text, at);
  for (char before = text[at]; children.enter(); before = ',') {
    const std::size_t member = out.append(1, before).size();
    if (kind == Kind::kObject) out.append(children.name()).append(1, ':');
    children.leave_at(append_without_repeats(out, text, children.at()));
    if (kind != Kind::kObject) continue;
    const auto [place, is_new] = places.try_emplace(children.name(), members.size());
    is_new ? void(members.emplace_back()) : void(has_repeats = true);
    members[place->second] = {member, out.size() - member};
  }
  if (out.size() == start) {
    out += text.substr(at, 2);
    return at + 2;
  }
  if (has_repeats) {
    std::string kept;
    for (const auto& [offset, size] : members)
      kept.append(1, kept.empty() ? '{' : ',').append(out, offset, size);
    out.replace(start, std::string::npos, kept);
  }
  out += text[children.end()];
  return children.end() + 1;
}

}  // namespace

Result<Canonical> Canonical::of(std::string_view text) {
  Canonicalizer reader(text);
  if (!reader.read()) return reader.error();
  Canonical value;
  value.original_ = text;
  value.rewritten_ = reader.take_output();
  value.depth_ = reader.depth();
  if (reader.may_repeat_names()) {
    std::string unique;
    append_without_repeats(unique, value.text(), 0);
    value.rewritten_ = std::move(unique);
    value.depth_ = depth_of(value.text());
  }
  return value;
}

bool is_unsupported_value(const Error& error) {
  return error.message.starts_with(kNumberOutOfRange) || error.message.starts_with(kInvalidUtf8) ||
         error.message.starts_with(kInvalidEscape);
}

bool read_escape(std::string_view text, std::size_t& at, std::string& out) {
  constexpr std::string_view kLetters = "\"\\/bfnrt";
  constexpr std::string_view kBytes = "\"\\/\b\f\n\r\t";
  if (at + 1 >= text.size()) return false;
  if (const std::size_t letter = kLetters.find(text[at + 1]); letter != std::string_view::npos) {
    append_escaped(out, kBytes[letter]);
    at += 2;
    return true;
  }
  const std::optional<std::uint32_t> unit = code_unit_at(text, at);
  if (!unit) return false;
  const bool is_surrogate = *unit >= 0xD800 && *unit <= 0xDFFF;
  const std::uint32_t low = is_surrogate ? code_unit_at(text, at + 6).value_or(0) : 0;
  if (is_surrogate && (*unit >= 0xDC00 || low < 0xDC00 || low > 0xDFFF)) return false;
  append_code_point(out, is_surrogate ? 0x10000 + ((*unit - 0xD800) << 10U) + (low - 0xDC00) : *unit);
  at += is_surrogate ? 12 : 6;
  return true;
}

std::optional<std::size_t> number_end(std::string_view text, std::size_t at) {
  const auto skip = [&](char one, char other) {
    const bool is_there = at < text.size() && (text[at] == one || text[at] == other);
    at += is_there ? 1 : 0;
    return is_there;
  };
  const auto skip_digits = [&] { return is_digit_at(text, std::exchange(at, digits_end(text, at))); };
  skip('-', '-');
  if (skip('0', '0') ? is_digit_at(text, at) : !skip_digits()) return std::nullopt;
  if (skip('.', '.') && !skip_digits()) return std::nullopt;
  if (!skip('e', 'E')) return at;
  skip('+', '-');
  return skip_digits() ? std::optional(at) : std::nullopt;
}

}  // namespace ringhold::json
