#include "common/json/cbor.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <optional>

#include "common/json/limits.h"
#include "common/json/number.h"
#include "common/json/text.h"

namespace ringhold::json {

namespace {

// An IEEE 754 style floating-point format that is narrower than a double.
struct NarrowFloat {
  unsigned exponent_bits;
  unsigned fraction_bits;

  int lowest_exponent() const { return 2 - (1 << (exponent_bits - 1)); }

  double value_of(std::uint64_t bits) const {
    const std::uint64_t one = std::uint64_t{1} << fraction_bits;
    const std::uint64_t top = (std::uint64_t{1} << exponent_bits) - 1;
    const std::uint64_t exponent = bits >> fraction_bits & top;
    if (exponent == top) return HUGE_VAL;
    const auto digits = static_cast<double>((bits & (one - 1)) + (exponent > 0 ? one : 0));
    const int scale =
        lowest_exponent() + static_cast<int>(std::max<std::uint64_t>(exponent, 1) - 1 - fraction_bits);
    return std::ldexp((bits >> (exponent_bits + fraction_bits) & 1U) != 0 ? -digits : digits, scale);
  }

  double rounded(double value) const {
    const int scale = std::max(std::ilogb(value), lowest_exponent()) - static_cast<int>(fraction_bits);
    return std::ldexp(std::nearbyint(std::ldexp(value, -scale)), scale);
  }

  // Returns the double with the fewest decimal digits that rounds to `value` in this format.
  double shortest(double value) const {
    constexpr int kDigitsMax = 9;
    for (int digits = 1; digits <= kDigitsMax && value != 0 && std::isfinite(value); ++digits) {
      char text[32];
      const char* end =
          std::to_chars(text, text + sizeof text, value, std::chars_format::scientific, digits - 1).ptr;
      double candidate = 0;
      std::from_chars(text, end, candidate);
      if (rounded(candidate) == value) return candidate;
    }
    return value;
  }
};
constexpr NarrowFloat kHalf{5, 10};
constexpr NarrowFloat kBrainHalf{8, 7};
constexpr NarrowFloat kSingle{8, 23};

// Converts one CBOR value to JSON text. The private functions return false after an error.
class CborReader {
 public:
  CborReader(std::string_view cbor, PackedFloats floats) : in_(cbor), floats_(floats) {}

  Result<std::string> read() && {
    if (read_item(0) && at_ < in_.size()) fail("there is more behind the value");
    if (cause_.empty()) return std::move(out_);
    return Error{fmt::format("{} at byte {} of its CBOR", cause_, at_)};
  }

 private:
  enum Major : std::uint8_t { kUnsigned, kNegative, kBytes, kText, kArray, kMap, kTag, kSimple };
  static constexpr std::uint8_t kIndefinite = 31;
  struct Head {
    Major major;
    std::uint8_t info;
    std::uint64_t number;
  };

  bool fail(std::string_view cause) {
    cause_ = cause;
    return false;
  }

  bool has_room() { return out_.size() <= limits::kDocumentBytesMax || fail(limits::kBeyondDocumentLimits); }

  std::optional<std::string_view> take(std::uint64_t size) {
    if (size > in_.size() - at_) return (fail("the value is cut off"), std::nullopt);
    at_ += size;
    return in_.substr(at_ - size, size);
  }

  std::optional<Head> take_head() {
    const auto first = take(1);
    if (!first) return std::nullopt;
    const auto byte = static_cast<std::uint8_t>(first->front());
    Head head{static_cast<Major>(byte >> 5U), static_cast<std::uint8_t>(byte & 31U), byte & 31U};
    if (head.info < 24 || (head.info == kIndefinite && (head.major == kArray || head.major == kMap)))
      return head;
    if (head.info > 27) return (fail("an item has an unknown form"), std::nullopt);
    const auto bytes = take(std::uint64_t{1} << (head.info - 24U));
    if (!bytes) return std::nullopt;
    head.number = 0;
    for (const char next : *bytes) head.number = head.number << 8U | static_cast<std::uint8_t>(next);
    return head;
  }

  bool append(const std::optional<Number>& number) {
    if (number) number->append_to(out_);
    return number ? has_room() : fail("a number is out of range");
  }

  bool read_item(std::uint32_t depth, bool is_name = false) {
    const std::optional<Head> head = take_head();
    if (!head) return false;
    if (is_name && head->major != kText) return fail("a name is no text");
    if (head->major == kUnsigned) return append(Number::of_integer(head->number));
    if (head->major == kNegative) return append(Number::of_integer(-1 - Number::Integer{head->number}));
    if (head->major == kArray || head->major == kMap) return read_container(*head, depth + 1);
    if (head->major == kTag) return read_packed_array(head->number);
    if (head->major == kSimple) return read_simple(*head);
    const auto text = head->major == kText ? take(head->number) : (fail("JSON has no bytes"), std::nullopt);
    if (!text) return false;
    if (out_.size() + text->size() > limits::kDocumentBytesMax) return fail(limits::kBeyondDocumentLimits);
    append_string(out_, *text);
    return has_room();
  }

  bool read_simple(const Head& head) {
    constexpr std::string_view kWords[] = {"false", "true", "null"};
    if (head.info == 25) return append(Number::of_double(kHalf.value_of(head.number)));
    if (head.info == 26) return append(Number::of_double(kSingle.value_of(head.number)));
    if (head.info == 27) return append(Number::of_double(std::bit_cast<double>(head.number)));
    if (head.info < 20 || head.info > 22) return fail("a simple value is unknown");
    out_ += kWords[head.info - 20];
    return has_room();
  }

  bool read_container(const Head& head, std::uint32_t depth) {
    const bool is_map = head.major == kMap;
    out_ += is_map ? '{' : '[';
    if (depth > limits::kDocumentDepthMax) return fail(limits::kBeyondDocumentLimits);
    const bool is_counted = head.info != kIndefinite;
    for (std::uint64_t i = 0; is_counted ? i < head.number : !in_.substr(at_).starts_with('\xFF'); ++i) {
      if (i > 0) out_ += ',';
      if (is_map && !read_item(depth, /*is_name=*/true)) return false;
      if (is_map) out_ += ':';
      if (!read_item(depth)) return false;
    }
    at_ += is_counted ? 0 : 1;
    out_ += is_map ? '}' : ']';
    return has_room();
  }

  double packed_value(const NarrowFloat& format, std::uint64_t bits) const {
    const double value = format.value_of(bits);
    return floats_ == PackedFloats::kExact ? value : format.shortest(value);
  }

  // The bits of a tag from 64 to 87 are 010fsell: float, signed, little-endian, and the width.
  bool read_packed_array(std::uint64_t tag) {
    constexpr std::uint64_t kBrainHalves = 65536;  // A tag that Redis defines for bfloat16.
    const bool is_float = tag == kBrainHalves || (tag & 16U) != 0;
    const std::size_t width = tag == kBrainHalves ? 2 : std::size_t{is_float ? 2U : 1U} << (tag & 3U);
    if (tag != kBrainHalves && (tag < 64 || tag > 86 || width > 8)) return fail("a tag is unknown");
    const std::optional<Head> head = take_head();
    if (!head) return false;
    if (head->major != kBytes || head->number % width != 0) return fail("a packed array is malformed");
    const auto bytes = take(head->number);
    if (!bytes) return false;
    out_ += '[';
    for (std::size_t at = 0; at < bytes->size(); at += width) {
      const bool is_little = tag == kBrainHalves || (tag & 4U) != 0;
      std::uint64_t bits = 0;
      for (std::size_t i = 0; i < width; ++i)
        bits = bits << 8U | static_cast<std::uint8_t>((*bytes)[at + (is_little ? width - 1 - i : i)]);
      if (at > 0) out_ += ',';
      const NarrowFloat& narrow = tag == kBrainHalves ? kBrainHalf : width == 2 ? kHalf : kSingle;
      const bool is_negative = (tag & 8U) != 0 && bits >> (8 * width - 1) != 0;
      if (!append(!is_float ? Number::of_integer(bits - (is_negative ? Number::Integer{1} << (8 * width) : 0))
                  : width == 8 ? Number::of_double(std::bit_cast<double>(bits))
                               : Number::of_double(packed_value(narrow, bits))))
        return false;
    }
    out_ += ']';
    return has_room();
  }

  std::string_view in_;
  PackedFloats floats_;
  std::size_t at_ = 0;
  std::string out_;
  std::string_view cause_;
};

}  // namespace

Result<std::string> text_of_cbor(std::string_view cbor, PackedFloats floats) {
  return CborReader(cbor, floats).read();
}

}  // namespace ringhold::json
