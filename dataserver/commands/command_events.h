// Key events in the words of commands: what a command has done to which key (`lpush`, `expire`, `rename_to`),
// as Redis names it. The store itself reports `set`, `del`, `expired`, `evicted`, `new` and `keymiss`.
#pragma once

#include "common/command/command_table.h"
#include "dataserver/commands/handler.h"
#include "dataserver/store/store.h"

namespace ringhold {

// Calls the command's handler, which it must have, within the bounds of CommandCost, and tells its events.
void run_handler(const CommandRow& row, CommandContext& context);

// For what a handler does beside that: a read may make a consumer.
void tell_key_event(CommandContext& context, std::string_view name, KeyEventClass which,
                    std::string_view key);

}  // namespace ringhold
