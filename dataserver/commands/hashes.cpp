// The commands on hashes, but for those that go through many fields (hash_listing.cpp).
#include "dataserver/store/types/hash/hashes.h"

#include <cmath>

#include "common/base/long_double.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/bounded_reply.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/store/keyspace/keys_ahead.h"
#include "dataserver/store/types/hash/hash_editor.h"

namespace ringhold::handlers {

namespace {

std::string_view error_of(hashes::Status status) {
  switch (status) {
    case hashes::Status::kOk:
    case hashes::Status::kWrongType:
      break;
    case hashes::Status::kNotInteger:
      return "ERR hash value is not an integer";
    case hashes::Status::kNotFloat:
      return "ERR hash value is not a float";
    case hashes::Status::kOverflow:
      return errors::kOverflow;
    case hashes::Status::kNotFinite:
      return errors::kNotFinite;
  }
  return errors::kWrongType;
}

void reply_count(CommandContext& context, const hashes::CountResult& result) {
  if (result.status != hashes::Status::kOk) return context.reply.error(error_of(result.status));
  context.reply.integer(static_cast<std::int64_t>(result.count));
}

void reply_value(CommandContext& context, const std::optional<StringValue>& value) {
  if (value) {
    reply_item(context, *value);
  } else {
    context.reply.null();
  }
}

// For reading the fields that follow the key, and no others. Nullopt after replying that it is not a hash.
std::optional<hashes::Fields> named_fields_or_error(CommandContext& context) {
  const hashes::HashEditor hash(context.store, context.args[1], context.args.subspan(2), context.now,
                                Use::kRead);
  if (hash.is_other_type()) return refuse(context, errors::kWrongType);
  return hash.fields();
}

void hdel(CommandContext& context) {
  const auto args = context.args;
  reply_count(context, hashes::remove(context.store, args[1], args.subspan(2), context.now));
}

void hexists(CommandContext& context) {
  const auto fields = named_fields_or_error(context);
  if (fields) context.reply.integer(fields->find(context.args[2]) ? 1 : 0);
}

void hget(CommandContext& context) {
  const auto fields = named_fields_or_error(context);
  if (fields) reply_value(context, fields->find(context.args[2]));
}

void hincrby(CommandContext& context) {
  const auto args = context.args;
  const auto by = integer_argument(context, args[3]);
  if (!by) return;
  const auto result = hashes::increment(context.store, args[1], args[2], *by, context.now);
  if (result.status != hashes::Status::kOk) return context.reply.error(error_of(result.status));
  context.reply.integer(result.value);
}

void hincrbyfloat(CommandContext& context) {
  const auto args = context.args;
  const auto by = parse_long_double(args[3]);
  if (!by) return context.reply.error(errors::kNotFloat);
  if (std::isinf(*by)) return context.reply.error("ERR value is NaN or Infinity");
  strings::FloatText scratch;
  const auto result = hashes::increment_float(context.store, args[1], args[2], *by, context.now, scratch);
  if (result.status != hashes::Status::kOk) return context.reply.error(error_of(result.status));
  context.reply.bulk(result.text);
}

void hlen(CommandContext& context) {
  const hashes::HashEditor hash(context.store, context.args[1], NamedFields(), context.now, Use::kRead);
  if (hash.is_other_type()) return context.reply.error(errors::kWrongType);
  context.reply.integer(static_cast<std::int64_t>(hash.size()));
}

void hmget(CommandContext& context) {
  const auto fields = named_fields_or_error(context);
  if (!fields) return;
  BoundedReply bound(context.reply);
  context.reply.array(context.args.size() - 2);
  MembersAhead ahead(context.store, context.args[1], context.args.subspan(2));
  for (const std::string_view field : context.args.subspan(2)) {
    ahead.step();
    if (bound.is_over()) return;
    reply_value(context, fields->find(field));
  }
}

void hmset(CommandContext& context) {
  const auto args = context.args;
  if (args.size() % 2 == 1) return context.reply.error("ERR wrong number of arguments for 'hmset' command");
  const auto result = hashes::set(context.store, args[1], args.subspan(2), context.now);
  if (result.status != hashes::Status::kOk) return context.reply.error(error_of(result.status));
  context.reply.ok();
}

void hset(CommandContext& context) {
  const auto args = context.args;
  if (args.size() % 2 == 1) return context.reply.error("ERR wrong number of arguments for 'hset' command");
  reply_count(context, hashes::set(context.store, args[1], args.subspan(2), context.now));
}

void hsetnx(CommandContext& context) {
  const auto args = context.args;
  reply_count(context, hashes::set_if_absent(context.store, args[1], args[2], args[3], context.now));
}

void hstrlen(CommandContext& context) {
  const auto fields = named_fields_or_error(context);
  if (!fields) return;
  IntText scratch;
  const auto value = fields->find(context.args[2]);
  context.reply.integer(value ? static_cast<std::int64_t>(value->text(scratch).size()) : 0);
}

}  // namespace

constinit const HandlerTable kHashesHandlers = {
    {CommandId::kHdel, hdel},
    {CommandId::kHexists, hexists},
    {CommandId::kHget, hget},
    {CommandId::kHincrby, hincrby},
    {CommandId::kHincrbyfloat, hincrbyfloat},
    {CommandId::kHlen, hlen},
    {CommandId::kHmget, hmget},
    {CommandId::kHmset, hmset},
    {CommandId::kHset, hset},
    {CommandId::kHsetnx, hsetnx},
    {CommandId::kHstrlen, hstrlen},
};

}  // namespace ringhold::handlers
