// Commands on parts of string values, and on strings that are numbers.
#include <limits>

#include "dataserver/commands/arguments.h"
#include "dataserver/commands/command_room.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/commands/large_replies.h"
#include "dataserver/commands/string_replies.h"
#include "dataserver/store/types/string/strings.h"

namespace ringhold::handlers {

namespace {

using strings::Status;

void reply_length(CommandContext& context, const strings::LengthResult& result) {
  if (result.status != Status::kOk) return reply_error(context, result.status);
  context.reply.integer(static_cast<std::int64_t>(result.length));
}

void increment_by(CommandContext& context, std::int64_t by) {
  const auto result = strings::increment(context.store, context.args[1], by, context.now);
  if (result.status != Status::kOk) return reply_error(context, result.status);
  context.reply.integer(result.value);
}

void append(CommandContext& context) {
  reply_length(context, strings::append(context.store, context.args[1], context.args[2], context.now));
}

void strlen(CommandContext& context) {
  auto result = strings::length(context.store, context.args[1], context.now);
  if (result.status == Status::kMissing) result.status = Status::kOk;
  reply_length(context, result);
}

void setrange(CommandContext& context) {
  const auto offset = integer_argument(context, context.args[2]);
  if (!offset) return;
  if (*offset < 0) return context.reply.error("ERR offset is out of range");
  const std::uint64_t end =
      context.args[3].empty() ? 0 : static_cast<std::uint64_t>(*offset) + context.args[3].size();
  if (CommandRoom(context).refuses_string(context.args[1], end)) return;
  reply_length(context,
               strings::set_range(context.store, context.args[1], *offset, context.args[3], context.now));
}

void getrange(CommandContext& context) {
  const auto ends = integer_pair(context, 2);
  if (!ends) return;
  IntText scratch;
  const auto result =
      strings::get_range(context.store, context.args[1], ends->first, ends->second, context.now, scratch);
  if (result.status == Status::kWrongType) return reply_error(context, result.status);
  if (result.value.size() >= limits::kLargeBytesMin) {
    const Entry& string = *find(context, context.args[1], Use::kWrite).entry;
    const auto at = static_cast<std::size_t>(result.value.data() - string.text(scratch).data());
    if (reply_slowly(context, string, at, result.value.size())) return;
  }
  context.reply.bulk(result.value);
}

void incrby(CommandContext& context) {
  if (const auto by = integer_argument(context, context.args[2])) increment_by(context, *by);
}

void decrby(CommandContext& context) {
  const auto by = integer_argument(context, context.args[2]);
  if (!by) return;
  if (*by == std::numeric_limits<std::int64_t>::min()) {
    return context.reply.error("ERR decrement would overflow");
  }
  increment_by(context, -*by);
}

void incrbyfloat(CommandContext& context) {
  strings::FloatText scratch;
  const auto result =
      strings::increment_float(context.store, context.args[1], context.args[2], context.now, scratch);
  if (result.status != Status::kOk) return reply_error(context, result.status);
  context.reply.bulk(result.value);
}

}  // namespace

constinit const HandlerTable kStringPartsHandlers = {
    {CommandId::kAppend, append},
    {CommandId::kDecr, with<increment_by, -1>},
    {CommandId::kDecrby, decrby},
    {CommandId::kGetrange, getrange},
    {CommandId::kIncr, with<increment_by, 1>},
    {CommandId::kIncrby, incrby},
    {CommandId::kIncrbyfloat, incrbyfloat},
    {CommandId::kSetrange, setrange},
    {CommandId::kStrlen, strlen},
    {CommandId::kSubstr, getrange},
};

}  // namespace ringhold::handlers
