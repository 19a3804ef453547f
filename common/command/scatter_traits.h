// Kinds of commands for all shards (Routing::kScatter).
#pragma once

#include "common/command/command_table.h"

namespace ringhold {

inline bool is_flush(const CommandRow& row) {
  return row.id == CommandId::kFlushall || row.id == CommandId::kFlushdb;
}

// Every shard has all libraries of functions.
inline bool changes_functions(const CommandRow& row) {
  return row.routing == Routing::kScatter && row.group == CommandGroup::kScripting && row.is_write();
}

// Whether it changes something that goes along with slots, and so must wait while they are handed over.
inline bool changes_what_moves(const CommandRow& row) {
  return !row.is_read_only() || row.id == CommandId::kScriptLoad || row.id == CommandId::kScriptFlush;
}

}  // namespace ringhold
