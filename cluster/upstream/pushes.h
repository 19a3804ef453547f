// The commands to which rule 7 of order.h applies: a push takes effect after its client's earlier writes.
#pragma once

#include "common/command/command_table.h"

namespace ringhold {

// Returns true if the command adds an element to a list or an entry to a stream, which a worker may take
// immediately.
inline bool is_push(const CommandRow& row) {
  using enum CommandId;
  return row.id == kLpush || row.id == kRpush || row.id == kLpushx || row.id == kRpushx || row.id == kXadd;
}

// Returns true if a later push has to wait for this command. A push does not wait for other pushes, nor for
// the pops, trims and expiry commands that often follow each push. Otherwise a pipeline over many lists would
// need one commit for each list.
inline bool is_awaited_by_pushes(const CommandRow& row) {
  using enum CommandId;
  if (!row.is_write() || is_push(row)) return false;
  return row.id != kLpop && row.id != kRpop && row.id != kLtrim && row.id != kXtrim && row.id != kExpire &&
         row.id != kPexpire && row.id != kExpireat && row.id != kPexpireat;
}

}  // namespace ringhold
