// Executes commands within a command: those of a transaction or a script.
#pragma once

#include <string_view>

#include "common/command/command_table.h"
#include "dataserver/commands/handler.h"

namespace ringhold {

// Executes the command in `context` and writes one reply. False, without a reply, if the command is not
// allowed there.
bool run_nested(const CommandRow& row, CommandContext& context);

// Whether the reply is this error.
inline bool is_error(std::string_view reply, std::string_view error) {
  return reply.starts_with('-') && reply.substr(1).starts_with(error);
}

}  // namespace ringhold
