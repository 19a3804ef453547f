// Which scripts a command runs: see rows_scripting.h.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "common/base/text.h"
#include "common/command/command_table.h"
#include "common/command/transact_arguments.h"

namespace ringhold {

// Whether what follows SCRIPT FLUSH makes sense.
inline bool is_flush_option(std::span<const std::string_view> options) {
  return options.empty() || (options.size() == 1 && (equals_ignore_case(options[0], "sync") ||
                                                     equals_ignore_case(options[0], "async")));
}

// Whether a library of functions, or a function of it, can have this name.
inline bool is_library_name(std::string_view name) {
  return !name.empty() && std::all_of(name.begin(), name.end(), [](char letter) {
    return (letter >= 'a' && letter <= 'z') || (letter >= 'A' && letter <= 'Z') ||
           (letter >= '0' && letter <= '9') || letter == '_';
  });
}
// Redis's text, for both.
inline constexpr const char* kNoLibraryName =
    "ERR Library names can only contain letters, numbers, or underscores(_) and must be at least one "
    "character long";

// The parts of CALL_SCRIPT key [as_user caller] command...
struct ScriptCall {
  explicit ScriptCall(std::span<const std::string_view> args) : command(args.subspan(2)) {
    if (command.size() <= 2 || command[0] != kAsUser) return;
    caller = command[1];
    command = command.subspan(2);
  }

  std::span<const std::string_view> command;
  std::string_view caller;
};

// Calls visit(row, args) for the commands that a client has sent, given what its session has made of them.
template <typename Visit>
void for_each_inner_command(const CommandRow& row, std::span<const std::string_view> args,
                            const Visit& visit) {
  const auto look = [&visit](std::span<const std::string_view> command) {
    if (const CommandRow* inner = find_command_row(command)) visit(*inner, command);
  };
  if (!is_transaction(row)) return runs_scripts(row) ? look(ScriptCall(args).command) : visit(row, args);
  TransactArguments commands(args);
  for (std::span<const std::string_view> command; commands.next(command);) look(command);
}

// Calls visit(row, args) for EVAL and its kin, as the client has written them. Precondition:
// runs_scripts(row).
template <typename Visit>
void for_each_script(const CommandRow& row, std::span<const std::string_view> args, Visit&& visit) {
  for_each_inner_command(row, args,
                         [&visit](const CommandRow& called, std::span<const std::string_view> command) {
                           if (is_script(called)) visit(called, command);
                         });
}

// Calls visit(std::string_view) for each that is named by its SHA-1.
template <typename Visit>
void for_each_script_name(const CommandRow& row, std::span<const std::string_view> args, Visit&& visit) {
  for_each_script(row, args, [&visit](const CommandRow& called, std::span<const std::string_view> command) {
    if (called.id == CommandId::kEvalsha || called.id == CommandId::kEvalshaRo) visit(command[1]);
  });
}

// ... and for each that comes with its text, and is run.
template <typename Visit>
void for_each_script_text(const CommandRow& row, std::span<const std::string_view> args, Visit&& visit) {
  for_each_script(row, args, [&visit](const CommandRow& called, std::span<const std::string_view> command) {
    std::vector<std::uint32_t> keys;
    const bool has_text = called.id == CommandId::kEval || called.id == CommandId::kEvalRo;
    if (has_text && key_positions(called, command, keys)) visit(command[1]);
  });
}

}  // namespace ringhold
