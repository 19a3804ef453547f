// COMMAND GETKEYS and GETKEYSANDFLAGS: for clients that ask the server where a command's keys are.
#include <string>
#include <vector>

#include "common/command/command_traits.h"
#include "common/command/effects.h"
#include "common/session/connection_handlers.h"

namespace ringhold {
namespace {

// The row of a command without regard to its arity; null if there is none.
const CommandRow* row_of(std::span<const std::string_view> command) {
  const CommandRow* row = find_row(command[0]);
  if (row == nullptr || row->is_subcommand()) return nullptr;
  if (command.size() == 1 || subcommands_of(*row).empty()) return row;
  return find_row(std::string(row->name).append("|").append(command[1]));
}

}  // namespace

void handle_command_getkeys(ConnectionContext& context) {
  const std::span<const std::string_view> command = context.args.subspan(2);
  const CommandRow* row = row_of(command);
  if (row == nullptr) return context.reply.error("ERR Invalid command specified");
  const bool has_positions = row->keys.first != 0 || row->keys.numkeys_at != 0 || row->keys.streams_from != 0;
  if (!has_positions || (row->keys.flags & kNotKey) != 0) {
    return context.reply.error("ERR The command has no key arguments");
  }
  // A short form is as good as the command that it stands for.
  if (!row->arity_ok(command.size())) row = find_command(command).row;
  if (row == nullptr) return context.reply.error("ERR Invalid number of arguments specified for command");
  std::vector<std::uint32_t> positions;
  if (!key_positions(*row, command, positions) && !is_script(*row)) {
    return context.reply.error("ERR Invalid arguments specified for command");
  }
  const bool with_flags = context.row.id == CommandId::kCommandGetkeysandflags;
  const Effects effects = effects_of(*row, command);
  context.reply.array(positions.size());
  for (std::size_t i = 0; i < positions.size(); ++i) {
    if (with_flags) context.reply.array(2);
    context.reply.bulk(command[positions[i]]);
    if (!with_flags) continue;
    const Names flags = key_flag_names(effects.flags_of_key(i));
    context.reply.set(flags.size());
    for (const std::string_view flag : flags) context.reply.simple(flag);
  }
}

}  // namespace ringhold
