// Parsers for bit offsets and for the arguments of BITFIELD and BITOP.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "common/command/effects.h"
#include "common/types/bit_fields.h"

namespace ringhold {

// Parses a bit offset that must lie within a string of `bytes_max` bytes. If `field_bits` is not 0, "#3"
// means 3 * field_bits.
std::optional<std::uint64_t> parse_bit_offset(std::string_view text, std::uint64_t bytes_max,
                                              unsigned field_bits = 0);

// One GET, SET or INCRBY operation of a BITFIELD command.
struct BitfieldStep {
  enum class Action : std::uint8_t { kGet, kSet, kAdd };
  Action action = Action::kGet;
  bitmaps::Overflow overflow = bitmaps::Overflow::kWrap;
  bitmaps::FieldType type;
  std::uint64_t offset = 0;
  std::int64_t value = 0;
};
struct BitfieldSteps {
  std::vector<BitfieldStep> steps;
  // The end of the last modified field, in bytes. It is 0 if the command only reads.
  std::uint64_t bytes_written = 0;
};
Result<BitfieldSteps> parse_bitfield(std::span<const std::string_view> args, std::uint64_t bytes_max);

Result<bitmaps::Operation> parse_bitop(std::span<const std::string_view> args, ReleaseLevel level);

// These two functions refine a command's default effects from its arguments. See CommandRow::effects.
void effects_of_bitfield(const CommandRow& row, std::span<const std::string_view> args, Effects& effects);
void effects_of_bitop(const CommandRow& row, std::span<const std::string_view> args, Effects& effects);

}  // namespace ringhold
