// Runs a command's handler, and sends its keyspace notifications, as Redis names them: `lpush`, `expire`,
// `rename_to`. The store itself reports `set`, `del`, `expired`, `evicted`, `new` and `keymiss`.
#pragma once

#include "common/command/command_table.h"
#include "dataserver/commands/handler.h"
#include "dataserver/store/store.h"

namespace ringhold {

// Calls the command's handler, which it must have, within the bounds of CommandCost, and sends the event that
// its row names.
void run_handler(const CommandRow& row, CommandContext& context);

// For handlers that send their own events. Events keep the order of the calls, so call it before a removal
// that may delete the key, and after an addition that may create it.
inline void tell_key_event(CommandContext& context, std::string_view name, KeyEventClass which,
                           std::string_view key) {
  if (KeyEventQueue* queue = context.store.event_queue()) [[unlikely]]
    queue->insert(name, which, context.store.hash(key), queue->size());
}

}  // namespace ringhold
