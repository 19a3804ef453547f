// BITFIELD and BITFIELD_RO: several reads and changes of integers within one string.
#include <vector>

#include "common/base/text.h"
#include "common/command/lookup_error.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/bit_arguments.h"
#include "dataserver/commands/command_events.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/commands/string_replies.h"
#include "dataserver/store/bit_fields.h"
#include "dataserver/store/bitmaps.h"

namespace ringhold::handlers {

namespace {

using bitmaps::FieldType;
using bitmaps::Overflow;

enum class Action : std::uint8_t { kGet, kSet, kAdd };

struct Step {
  Action action = Action::kGet;
  FieldType type;
  std::uint64_t offset = 0;
  std::int64_t value = 0;
  Overflow overflow = Overflow::kWrap;
};

std::optional<Overflow> overflow_argument(CommandContext& context, std::string_view word) {
  if (equals_ignore_case(word, "wrap")) return Overflow::kWrap;
  if (equals_ignore_case(word, "sat")) return Overflow::kSaturate;
  if (equals_ignore_case(word, "fail")) return Overflow::kFail;
  return refuse(context, "ERR Invalid OVERFLOW type specified");
}

// With `values` arguments behind the word.
struct KnownAction {
  std::string_view word;
  Action action;
  std::size_t values;
};
constexpr KnownAction kActions[] = {
    {"get", Action::kGet, 2}, {"set", Action::kSet, 3}, {"incrby", Action::kAdd, 3}};

// One of `kActions` with its arguments. False after replying with an error.
bool parse_action(CommandContext& context, const KnownAction& known, std::span<const std::string_view> values,
                  Step& step) {
  step.action = known.action;
  const auto type = FieldType::parse(values[0]);
  if (!type) {
    return fail(
        context,
        "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.");
  }
  step.type = *type;
  const auto offset = bit_offset_argument(context, values[1], type->bits);
  if (!offset) return false;
  step.offset = *offset;
  if (known.action == Action::kGet) return true;
  const auto value = integer_argument(context, values[2]);
  if (value) step.value = *value;
  return value.has_value();
}

// Empty after replying with an error.
std::optional<std::vector<Step>> parse_steps(CommandContext& context) {
  std::vector<Step> steps;
  Overflow overflow = Overflow::kWrap;
  const auto args = context.args;
  for (std::size_t at = 2; at < args.size();) {
    const std::size_t left = args.size() - at - 1;
    if (equals_ignore_case(args[at], "overflow") && left >= 1) {
      const auto given = overflow_argument(context, args[at + 1]);
      if (!given) return std::nullopt;
      overflow = *given;
      at += 2;
      continue;
    }
    const KnownAction* known = nullptr;
    for (const KnownAction& candidate : kActions) {
      if (equals_ignore_case(args[at], candidate.word) && left >= candidate.values) known = &candidate;
    }
    if (known == nullptr) return refuse(context, errors::kSyntax);
    Step step{.overflow = overflow};
    if (!parse_action(context, *known, args.subspan(at + 1, known->values), step)) return std::nullopt;
    steps.push_back(step);
    at += 1 + known->values;
  }
  return steps;
}

// Where the last field that is changed ends, in bytes; 0 if none is.
std::uint64_t bytes_written(const std::vector<Step>& steps) {
  std::uint64_t bits = 0;
  for (const Step& step : steps) {
    if (step.action != Action::kGet) bits = std::max(bits, step.offset + step.type.bits);
  }
  return (bits + 7) / 8;
}

void read_fields(CommandContext& context, const std::vector<Step>& steps) {
  IntText scratch;
  const auto found = strings::get(context.store, context.args[1], context.now, scratch);
  if (found.status == strings::Status::kWrongType) return reply_error(context, found.status);
  context.reply.array(steps.size());
  for (const Step& step : steps) {
    context.reply.integer(bitmaps::read_field(found.value, step.type, step.offset));
  }
}

// Returns whether the field has been written, if `is_grown`; else whether it has changed.
bool run_step(CommandContext& context, const HashedKey& key, Place& place, const Step& step, bool is_grown) {
  IntText unused;
  const std::string_view text = place.entry->text(unused);
  const std::int64_t before = bitmaps::read_field(text, step.type, step.offset);
  if (step.action == Action::kGet) {
    context.reply.integer(before);
    return false;
  }
  const auto after = step.action == Action::kSet ? bitmaps::fit(step.type, step.value, step.overflow)
                                                 : bitmaps::add(step.type, before, step.value, step.overflow);
  if (!after) {
    context.reply.null();
    return false;
  }
  const std::uint64_t at = step.offset & 7U;
  const Store::TextPart part{step.offset / 8, (at + step.type.bits + 7) / 8};
  bitmaps::write_field(context.store.resize_string(key, place, text.size(), part, context.now), step.type, at,
                       *after);
  context.reply.integer(step.action == Action::kSet ? before : *after);
  return is_grown || *after != before;
}

// The string becomes long enough for all fields, even if none of them takes its value.
void change_fields(CommandContext& context, const std::vector<Step>& steps, std::uint64_t bytes_needed) {
  const HashedKey key = context.store.hash(context.args[1]);
  Place place = context.store.find(key, context.now, Use::kWrite);
  if (place && place.entry->type() != ValueType::kString) return context.reply.error(errors::kWrongType);
  if (bytes_needed > bitmaps::string_bytes_max(context.store)) return context.reply.error(errors::kBitOffset);
  const std::size_t old_size = place ? place.entry->text_size() : 0;
  const std::size_t size = std::max<std::size_t>(old_size, bytes_needed);
  context.store.resize_string(key, place, size, {}, context.now);
  context.reply.array(steps.size());
  bool is_changed = false;
  for (const Step& step : steps)
    is_changed = run_step(context, key, place, step, size > old_size) || is_changed;
  if (is_changed) tell_key_event(context, "setbit", KeyEventClass::kString, context.args[1]);
}

void bitfield(CommandContext& context) {
  const auto steps = parse_steps(context);
  if (!steps) return;
  const std::uint64_t bytes_needed = bytes_written(*steps);
  if (bytes_needed == 0) return read_fields(context, *steps);
  if (!context.bounds.fits_quota(bytes_needed)) return context.reply.error(kOutOfMemory);
  change_fields(context, *steps, bytes_needed);
}

void bitfield_ro(CommandContext& context) {
  const auto steps = parse_steps(context);
  if (!steps) return;
  if (bytes_written(*steps) > 0) {
    return context.reply.error("ERR BITFIELD_RO only supports the GET subcommand");
  }
  read_fields(context, *steps);
}

}  // namespace

constinit const HandlerTable kBitfieldHandlers = {
    {CommandId::kBitfield, bitfield},
    {CommandId::kBitfieldRo, bitfield_ro},
};

}  // namespace ringhold::handlers
