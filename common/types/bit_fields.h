// Reads and writes integers of 1 to 64 bits at any position in a string, for BITFIELD. Also defines the
// operations of BITOP.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace ringhold::bitmaps {

enum class Operation : std::uint8_t {
  kAnd,
  kOr,
  kXor,
  kNot,
  kDiff,   // The bits that only the first source has.
  kDiff1,  // The bits of the other sources that the first source lacks.
  kAndOr,  // The bits of the first source that at least one other source has.
  kOne,    // The bits that exactly one source has.
};
inline bool compares_first_with_others(Operation operation) {
  return operation == Operation::kDiff || operation == Operation::kDiff1 || operation == Operation::kAndOr;
}

// The type of a field: i1 to i64, or u1 to u63. Every value of these types fits into an int64.
struct FieldType {
  bool is_signed = false;
  unsigned bits = 0;
  // Returns nullopt if `text` is not a valid type.
  static std::optional<FieldType> parse(std::string_view text);
  std::int64_t min() const;
  std::int64_t max() const;
};

enum class Overflow : std::uint8_t {
  kWrap,      // Keep the lowest bits.
  kSaturate,  // Use the nearest value that fits.
  kFail,
};

// Bits beyond the end of `bytes` read as zero.
std::int64_t read_field(std::string_view bytes, const FieldType& type, std::uint64_t offset);
// Writes the lowest bits of `value`. Precondition: the field lies within `bytes`.
void write_field(char* bytes, const FieldType& type, std::uint64_t offset, std::int64_t value);

// fit() returns what a field holds after it is set to `value`. add() returns what it holds after `by` is
// added to `value`. Both return nullopt if the result does not fit and `overflow` is kFail.
std::optional<std::int64_t> fit(const FieldType& type, std::int64_t value, Overflow overflow);
std::optional<std::int64_t> add(const FieldType& type, std::int64_t value, std::int64_t by,
                                Overflow overflow);

}  // namespace ringhold::bitmaps
