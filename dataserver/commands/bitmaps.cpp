// Commands on the bits of strings, but for BITFIELD.
#include "dataserver/store/types/string/bitmaps.h"

#include <algorithm>
#include <vector>

#include "common/base/text.h"
#include "common/command/bit_options.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/command_room.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/commands/own_limits.h"
#include "dataserver/commands/repeated_keys.h"
#include "dataserver/commands/string_replies.h"
#include "dataserver/store/keyspace/keys_ahead.h"

namespace ringhold::handlers {

namespace {

using bitmaps::BitRange;
using strings::Status;

enum class Unit : std::uint8_t { kBytes, kBits };

// BYTE or BIT at args[at], if there is one. Empty after replying with an error.
std::optional<Unit> unit_argument(CommandContext& context, std::size_t at) {
  if (at >= context.args.size() || equals_ignore_case(context.args[at], "byte")) return Unit::kBytes;
  if (equals_ignore_case(context.args[at], "bit")) return Unit::kBits;
  return refuse(context, errors::kSyntax);
}

// A range as a client gives it, of a string of `size` bytes; negative positions count from its end. Empty if
// there are no bits in it.
std::optional<BitRange> bits_between(std::int64_t first, std::int64_t last, Unit unit, std::size_t size) {
  const auto total = static_cast<std::int64_t>(unit == Unit::kBits ? size * 8 : size);
  if (first < 0) first = std::max<std::int64_t>(0, first + total);
  if (last < 0) last = std::max<std::int64_t>(0, last + total);
  last = std::min(last, total - 1);
  if (first > last) return std::nullopt;
  if (unit == Unit::kBits)
    return BitRange{static_cast<std::uint64_t>(first), static_cast<std::uint64_t>(last)};
  return BitRange{static_cast<std::uint64_t>(first) * 8, static_cast<std::uint64_t>(last) * 8 + 7};
}

// The part of a string that BITCOUNT or BITPOS looks at. Negative positions count from the end.
struct BitPositions {
  std::int64_t first = 0;
  std::optional<std::int64_t> last;
  Unit unit = Unit::kBytes;

  std::optional<BitRange> in(std::string_view bytes) const {
    return bits_between(first, last.value_or(-1), unit, bytes.size());
  }
};

// [start end [BYTE | BIT]]. Empty after replying with an error.
std::optional<BitPositions> positions_to_count(CommandContext& context) {
  if (context.args.size() == 2) return BitPositions();
  if (context.args.size() == 3 || context.args.size() > 5) return refuse(context, errors::kSyntax);
  const auto ends = integer_pair(context, 2);
  const auto unit = ends ? unit_argument(context, 4) : std::nullopt;
  if (!unit) return std::nullopt;
  return BitPositions{ends->first, ends->second, *unit};
}

// [start [end [BYTE | BIT]]]. Empty after replying with an error.
std::optional<BitPositions> positions_to_search(CommandContext& context) {
  const auto& args = context.args;
  if (args.size() > 6) return refuse(context, errors::kSyntax);
  const auto first = args.size() > 3 ? integer_argument(context, args[3]) : 0;
  const auto unit = first ? unit_argument(context, 5) : std::nullopt;
  if (!unit) return std::nullopt;
  if (args.size() <= 4) return BitPositions{*first, std::nullopt, *unit};
  const auto last = integer_argument(context, args[4]);
  if (!last) return std::nullopt;
  return BitPositions{*first, last, *unit};
}

// Nullopt after replying with an error.
std::optional<std::uint64_t> bit_offset_argument(CommandContext& context, std::string_view text) {
  const auto offset = parse_bit_offset(text, bitmaps::string_bytes_max(context.store));
  if (!offset && has_own_string_limit(context.store) && parse_bit_offset(text, limits::kValueBytesMax))
    refuse_whole(context, errors::kBitOffset);
  return offset ? offset : refuse(context, errors::kBitOffset);
}

void setbit(CommandContext& context) {
  constexpr std::string_view kNoBit = "ERR bit is not an integer or out of range";
  const auto offset = bit_offset_argument(context, context.args[2]);
  if (!offset) return;
  const auto bit = parse_int64(context.args[3]);
  if (!bit || *bit < 0 || *bit > 1) return context.reply.error(kNoBit);
  if (CommandRoom(context).refuses_string(context.args[1], *offset / 8 + 1)) return;
  const auto result = bitmaps::set_bit(context.store, context.args[1], *offset, *bit == 1, context.now);
  if (result.status != Status::kOk) return reply_error(context, result.status);
  context.reply.integer(result.before ? 1 : 0);
}

void getbit(CommandContext& context) {
  const auto offset = bit_offset_argument(context, context.args[2]);
  if (!offset) return;
  IntText scratch;
  const auto found = strings::get(context.store, context.args[1], context.now, scratch);
  if (found.status == Status::kWrongType) return reply_error(context, found.status);
  context.reply.integer(bitmaps::bit_at(found.value, *offset) ? 1 : 0);
}

void bitcount(CommandContext& context) {
  const auto positions = positions_to_count(context);
  if (!positions) return;
  IntText scratch;
  const auto found = strings::get(context.store, context.args[1], context.now, scratch);
  if (found.status == Status::kWrongType) return reply_error(context, found.status);
  const bool is_reversed = positions->first < 0 && positions->first > positions->last.value_or(-1);
  const auto range = is_reversed ? std::nullopt : positions->in(found.value);
  context.reply.integer(range ? static_cast<std::int64_t>(bitmaps::count_ones(found.value, *range)) : 0);
}

void bitpos(CommandContext& context) {
  const auto bit = integer_argument(context, context.args[2]);
  if (!bit) return;
  if (*bit != 0 && *bit != 1) return context.reply.error("ERR The bit argument must be 1 or 0.");
  const auto positions = positions_to_search(context);
  if (!positions) return;
  IntText scratch;
  const auto found = strings::get(context.store, context.args[1], context.now, scratch);
  if (found.status == Status::kWrongType) return reply_error(context, found.status);
  if (found.status == Status::kMissing) return context.reply.integer(*bit == 1 ? -1 : 0);
  const auto range = positions->in(found.value);
  if (!range) return context.reply.integer(-1);
  if (const auto at = bitmaps::find_bit(found.value, *bit == 1, *range))
    return context.reply.integer(static_cast<std::int64_t>(*at));
  // Where no end is given, zeros follow the string.
  context.reply.integer(*bit == 1 || positions->last ? -1
                                                     : static_cast<std::int64_t>(found.value.size() * 8));
}

void bitop(CommandContext& context) {
  const auto operation = parse_bitop(context.args, context.store.level());
  if (reply_if_invalid(context, operation)) return;
  const auto keys = context.args.subspan(3);
  std::size_t longest = 0;
  std::vector<IntText> scratch(keys.size());
  std::vector<std::string_view> sources(keys.size());
  KeysAhead ahead(context.store, ArgumentKeys(keys));
  for (std::size_t i = 0; i < keys.size(); ++i) {
    ahead.step();
    const auto found = strings::get(context.store, keys[i], context.now, scratch[i]);
    if (found.status == Status::kWrongType) return reply_error(context, found.status);
    sources[i] = found.value;
    longest = std::max(longest, found.value.size());
  }
  const auto size_of = [&sources](std::size_t i) { return sources[i].size(); };
  if (refuse_repeated(context, keys, kRepeatedBytesMax, size_of)) return;
  CommandRoom room(context);
  if (room.refuses(std::min(longest, limits::kLargeBytesMin)) || room.refuses_value(longest)) return;
  const std::size_t size =
      bitmaps::set_combined(context.store, context.args[2], *operation, sources, context.now);
  context.reply.integer(static_cast<std::int64_t>(size));
}

}  // namespace

constinit const HandlerTable kBitmapsHandlers = {
    {CommandId::kBitcount, bitcount}, {CommandId::kBitop, bitop},   {CommandId::kBitpos, bitpos},
    {CommandId::kGetbit, getbit},     {CommandId::kSetbit, setbit},
};

}  // namespace ringhold::handlers
