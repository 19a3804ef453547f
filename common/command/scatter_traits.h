// Predicates on the commands that are sent to all shards (Routing::kScatter).
#pragma once

#include "common/command/command_table.h"

namespace ringhold {

inline bool is_flush(const CommandRow& row) {
  return row.id == CommandId::kFlushall || row.id == CommandId::kFlushdb;
}

// Returns true if the command changes the function libraries, of which every shard has a full copy.
inline bool changes_functions(const CommandRow& row) {
  return row.routing == Routing::kScatter && row.group == CommandGroup::kScripting && row.is_write();
}

// Returns true if the command changes state that migrates with slots. Such a command must wait while slots
// are being handed over to another shard.
inline bool changes_migrating_state(const CommandRow& row) {
  return !row.is_read_only() || row.id == CommandId::kScriptLoad || row.id == CommandId::kScriptFlush;
}

}  // namespace ringhold
