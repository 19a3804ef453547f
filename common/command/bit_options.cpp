#include "common/command/bit_options.h"

#include <algorithm>
#include <iterator>

#include "common/base/limits.h"
#include "common/base/linear_search.h"
#include "common/base/old_levels.h"
#include "common/base/text.h"
#include "common/command/error_text.h"

namespace ringhold {

namespace {

using bitmaps::Operation;
using bitmaps::Overflow;

struct BitOperationRow {
  std::string_view word;
  Operation operation;
  ReleaseLevel level = kFirstLevel;
};
constexpr BitOperationRow kBitOperations[] = {{"and", Operation::kAnd},
                                              {"or", Operation::kOr},
                                              {"xor", Operation::kXor},
                                              {"not", Operation::kNot},
                                              {"diff", Operation::kDiff, kLevelOfRedis74},
                                              {"diff1", Operation::kDiff1, kLevelOfRedis74},
                                              {"andor", Operation::kAndOr, kLevelOfRedis74},
                                              {"one", Operation::kOne, kLevelOfRedis74}};

const BitOperationRow* bit_operation_named(std::string_view word) {
  return find_where(kBitOperations, [word](const auto& one) { return equals_ignore_case(word, one.word); });
}

std::optional<Overflow> overflow_named(std::string_view word) {
  if (equals_ignore_case(word, "wrap")) return Overflow::kWrap;
  if (equals_ignore_case(word, "sat")) return Overflow::kSaturate;
  if (equals_ignore_case(word, "fail")) return Overflow::kFail;
  return std::nullopt;
}

// Consumes GET, SET or INCRBY and its values from the front of `words`. Returns an error message, or null on
// success.
const char* take_bitfield_step(std::span<const std::string_view>& words, std::uint64_t bytes_max,
                               BitfieldStep& step) {
  using Action = BitfieldStep::Action;
  const bool is_get = equals_ignore_case(words[0], "get");
  const bool is_set = equals_ignore_case(words[0], "set");
  const std::size_t count = is_get ? 3 : 4;
  if (words.size() < count || !(is_get || is_set || equals_ignore_case(words[0], "incrby")))
    return errors::kSyntax;
  const auto type = bitmaps::FieldType::parse(words[1]);
  if (!type)
    return "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.";
  const auto offset = parse_bit_offset(words[2], bytes_max, type->bits);
  if (!offset) return errors::kBitOffset;
  const auto value = is_get ? 0 : parse_int64(words[3]);
  if (!value) return errors::kNotInteger;
  step = {is_get   ? Action::kGet
          : is_set ? Action::kSet
                   : Action::kAdd,
          step.overflow, *type, *offset, *value};
  words = words.subspan(count);
  return nullptr;
}

}  // namespace

std::optional<std::uint64_t> parse_bit_offset(std::string_view text, std::uint64_t bytes_max,
                                              unsigned field_bits) {
  std::int64_t factor = 1;
  if (field_bits > 0 && text.starts_with('#')) {
    factor = field_bits;
    text.remove_prefix(1);
  }
  const auto number = parse_int64(text);
  std::int64_t offset = 0;
  if (!number || *number < 0 || __builtin_mul_overflow(*number, factor, &offset) ||
      static_cast<std::uint64_t>(offset) / 8 >= bytes_max)
    return std::nullopt;
  return static_cast<std::uint64_t>(offset);
}

Result<BitfieldSteps> parse_bitfield(std::span<const std::string_view> args, std::uint64_t bytes_max) {
  BitfieldSteps parsed;
  BitfieldStep step;
  for (auto words = args.subspan(2); !words.empty();) {
    if (words.size() > 1 && equals_ignore_case(words[0], "overflow")) {
      const std::optional<Overflow> overflow = overflow_named(words[1]);
      if (!overflow) return Error{"ERR Invalid OVERFLOW type specified"};
      step.overflow = *overflow;
      words = words.subspan(2);
      continue;
    }
    if (const char* error = take_bitfield_step(words, bytes_max, step)) return Error{error};
    parsed.steps.push_back(step);
    if (step.action != BitfieldStep::Action::kGet)
      parsed.bytes_written = std::max(parsed.bytes_written, (step.offset + step.type.bits + 7) / 8);
  }
  return parsed;
}

Result<Operation> parse_bitop(std::span<const std::string_view> args, ReleaseLevel level) {
  const BitOperationRow* row = bit_operation_named(args[1]);
  if (row == nullptr || row->level > level) return Error{errors::kSyntax};
  const std::size_t sources = args.size() - 3;
  if (row->operation == Operation::kNot && sources != 1)
    return Error{"ERR BITOP NOT must be called with a single source key."};
  if (bitmaps::compares_first_with_others(row->operation) && sources < 2)
    return Error{"ERR BITOP " + to_upper(args[1]) + " must be called with at least two source keys."};
  return row->operation;
}

void effects_of_bitfield(const CommandRow& /*row*/, std::span<const std::string_view> args,
                         Effects& effects) {
  const Result<BitfieldSteps> parsed = parse_bitfield(args, limits::kStringBytesMax);
  effects.is_valid = parsed.ok();
  if (!parsed || parsed->bytes_written > 0) return;
  effects.only_reads = true;
  effects.first_key_flags = kKeyRo | kKeyAccess;
  effects.growth = {};
}

void effects_of_bitop(const CommandRow& /*row*/, std::span<const std::string_view> args, Effects& effects) {
  effects.is_valid = parse_bitop(args, kOwnLevel).ok();
  if (effects.is_valid) effects.level = std::max(effects.level, bit_operation_named(args[1])->level);
}

}  // namespace ringhold
