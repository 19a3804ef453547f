// BITFIELD and BITFIELD_RO: several reads and changes of integers within one string.
#include <vector>

#include "common/command/bit_options.h"
#include "common/types/bit_fields.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/command_events.h"
#include "dataserver/commands/command_room.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/commands/own_limits.h"
#include "dataserver/commands/string_replies.h"
#include "dataserver/store/types/string/bitmaps.h"

namespace ringhold::handlers {

namespace {

using Step = BitfieldStep;
using Action = BitfieldStep::Action;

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
  if (bytes_needed > bitmaps::string_bytes_max(context.store)) {
    if (has_own_string_limit(context.store)) refuse_whole(context, errors::kBitOffset);
    return context.reply.error(errors::kBitOffset);
  }
  const std::size_t old_size = place ? place.entry->text_size() : 0;
  const std::size_t size = std::max<std::size_t>(old_size, bytes_needed);
  bool is_changed = false;
  {
    const Store::Unwatched unwatched(context.store);
    context.store.resize_string(key, place, size, {}, context.now);
    context.reply.array(steps.size());
    for (const Step& step : steps)
      is_changed = run_step(context, key, place, step, size > old_size) || is_changed;
  }
  if (!is_changed) return;
  context.store.count_for_watch(key);
  tell_key_event(context, "setbit", KeyEventClass::kString, context.args[1]);
}

void bitfield(CommandContext& context, bool may_write) {
  const auto parsed = parse_bitfield(context.args, bitmaps::string_bytes_max(context.store));
  if (reply_if_invalid(context, parsed)) return;
  if (parsed->bytes_written == 0) return read_fields(context, parsed->steps);
  if (!may_write) return context.reply.error("ERR BITFIELD_RO only supports the GET subcommand");
  if (!CommandRoom(context).refuses_string(context.args[1], parsed->bytes_written))
    change_fields(context, parsed->steps, parsed->bytes_written);
}

}  // namespace

constinit const HandlerTable kBitfieldHandlers = {
    {CommandId::kBitfield, with<bitfield, true>},
    {CommandId::kBitfieldRo, with<bitfield, false>},
};

}  // namespace ringhold::handlers
