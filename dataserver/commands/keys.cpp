// Commands on keys of any type.
#include "common/base/old_levels.h"
#include "common/base/text.h"
#include "common/types/value_type.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/command_events.h"
#include "dataserver/commands/command_room.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/store/keyspace/keys_ahead.h"

namespace ringhold::handlers {

namespace {

void count_keys(CommandContext& context, Use use) {
  std::int64_t count = 0;
  KeysAhead ahead(context.store, ArgumentKeys(context.args.subspan(1)));
  for (const std::string_view key : context.args.subspan(1)) {
    ahead.step();
    if (HashedKey hashed; context.store.find_lazily(key, context.now, use, hashed)) ++count;
  }
  context.reply.integer(count);
}

// It counts as a use even after CLIENT NO-TOUCH.
void touch_keys(CommandContext& context) {
  const Store::TouchScope scope(context.store, /*touches=*/true);
  count_keys(context, Use::kRead);
}

enum class IfTaken : std::uint8_t { kReplace, kRefuse };

void rename_key(CommandContext& context, IfTaken if_taken) {
  const HashedKey from = context.store.hash(context.args[1]);
  const HashedKey to = context.store.hash(context.args[2]);
  if (!context.store.find(from, context.now, Use::kWrite)) return context.reply.error(errors::kNoSuchKey);
  const bool taken = from.bytes == to.bytes || context.store.find(to, context.now, Use::kWrite);
  if (taken && if_taken == IfTaken::kRefuse) return context.reply.integer(0);
  if (from.bytes != to.bytes) {
    context.store.rename(from, to, context.now);
    tell_key_event(context, "rename_from", KeyEventClass::kGeneric, from.bytes);
    tell_key_event(context, "rename_to", KeyEventClass::kGeneric, to.bytes);
  }
  if (if_taken == IfTaken::kReplace) return context.reply.ok();
  context.reply.integer(1);
}

// The error of a COPY that names another database than the selected one.
std::string_view copy_refusal(const CommandContext& context, std::int64_t database) {
  if (database != static_cast<std::int32_t>(database)) return errors::kNotInt32;
  if (database < 0 || database >= kSelectableDatabases || context.store.level() < kLevelOfCopyRefusal)
    return errors::kDbIndex;
  return "ERR COPY cannot copy to another database, because that database may be on another shard; use DUMP "
         "and RESTORE";
}

void copy(CommandContext& context) {
  bool replaces = false;
  for (std::size_t i = 3; i < context.args.size(); ++i) {
    if (equals_ignore_case(context.args[i], "replace")) {
      replaces = true;
    } else if (equals_ignore_case(context.args[i], "db") && i + 1 < context.args.size()) {
      const auto db = integer_argument(context, context.args[++i]);
      if (!db) return;
      // Other databases may be on other shards. In older logs, 0 has stood for the selected one.
      const int own =
          takes_newer_options(context) ? context.store.tenants().number_of(context.store.database()) : 0;
      if (*db != own) return context.reply.error(copy_refusal(context, *db));
    } else {
      return context.reply.error(errors::kSyntax);
    }
  }
  const HashedKey from = context.store.hash(context.args[1]);
  const HashedKey to = context.store.hash(context.args[2]);
  if (from.bytes == to.bytes) return context.reply.error(errors::kSameObject);
  const Place source = context.store.find(from, context.now, Use::kRead);
  if (!source) return context.reply.integer(0);
  const std::size_t bytes = source.entry->bytes() + to.bytes.size();
  if (!replaces && context.store.find(to, context.now, Use::kWrite)) return context.reply.integer(0);
  if (CommandRoom(context).refuses_value(bytes)) return;
  context.store.copy(from, to, context.now);
  tell_key_event(context, "copy_to", KeyEventClass::kGeneric, to.bytes);
  context.reply.integer(1);
}

void del(CommandContext& context) {
  std::int64_t count = 0;
  KeysAhead ahead(context.store, ArgumentKeys(context.args.subspan(1)));
  for (const std::string_view bytes : context.args.subspan(1)) {
    ahead.step();
    HashedKey key;
    if (const Place place = context.store.find_lazily(bytes, context.now, Use::kWrite, key)) {
      context.store.erase(key, place);
      ++count;
    }
  }
  context.reply.integer(count);
}

void type(CommandContext& context) {
  HashedKey key;
  const Place place = context.store.find_lazily(context.args[1], context.now, Use::kLook, key);
  context.reply.simple(place ? type_row(place.entry->type()).name : "none");
}

}  // namespace

constinit const HandlerTable kKeysHandlers = {
    {CommandId::kCopy, copy},
    {CommandId::kDel, del},
    {CommandId::kExists, with<count_keys, Use::kLook>},
    {CommandId::kRename, with<rename_key, IfTaken::kReplace>},
    {CommandId::kRenamenx, with<rename_key, IfTaken::kRefuse>},
    {CommandId::kTouch, touch_keys},
    {CommandId::kType, type},
    {CommandId::kUnlink, del},
};

}  // namespace ringhold::handlers
