#include "dataserver/commands/command_events.h"

#include "common/base/check.h"
#include "dataserver/commands/command_cost.h"

namespace ringhold {

namespace {

KeyEventClass event_class_of(CommandGroup group) {
  switch (group) {
    case CommandGroup::kString:
    case CommandGroup::kBitmap:
    case CommandGroup::kHyperloglog:
      return KeyEventClass::kString;
    case CommandGroup::kList:
      return KeyEventClass::kList;
    case CommandGroup::kSet:
      return KeyEventClass::kSet;
    case CommandGroup::kHash:
      return KeyEventClass::kHash;
    case CommandGroup::kSortedSet:
    case CommandGroup::kGeo:
      return KeyEventClass::kZset;
    case CommandGroup::kStream:
      return KeyEventClass::kStream;
    case CommandGroup::kJson:
      return KeyEventClass::kModule;
    default:
      return KeyEventClass::kGeneric;
  }
}

// The removal of an expired key is not the command's change.
std::uint64_t changes_by_commands(const Store& store) {
  return store.changes() - store.stats().expired;
}

bool precedes_commands_event(KeyEventClass which) {
  return which == KeyEventClass::kExpired || which == KeyEventClass::kMiss || which == KeyEventClass::kNew;
}

// The event comes after the key's creation and before its deletion: `new`, `lpush`; `spop`, `del`.
void run_and_send_event(const CommandRow& row, Handler handler, CommandContext& context) {
  Store& store = context.store;
  KeyEventQueue& queue = *store.event_queue();
  const std::uint64_t changes = changes_by_commands(store);
  const std::size_t reply_start = context.reply.out().size();
  std::size_t position = queue.size();
  handler(context);
  if (changes_by_commands(store) == changes ||
      context.reply.out().view().substr(reply_start).starts_with('-'))
    return;
  const HashedKey key = store.hash(context.args[static_cast<std::size_t>(row.keys.first)]);
  // An empty result, or a deadline that is over, has only deleted the key.
  if ((row.keys.flags & kKeyDelete) == 0 && store.peek(key) == nullptr) return;
  while (position < queue.size() && precedes_commands_event(queue.class_at(position))) ++position;
  queue.insert(row.event, event_class_of(row.group), key, position);
}

}  // namespace

void run_handler(const CommandRow& row, CommandContext& context) {
  const Handler handler = store_handler(row.id);
  INVARIANT(handler != nullptr);
  if (CommandCost::is_negligible(row)) return handler(context);
  const CommandCost cost(row, context);
  if (context.store.event_queue() == nullptr || !row.names_event()) [[likely]]
    return handler(context);
  run_and_send_event(row, handler, context);
}

}  // namespace ringhold
