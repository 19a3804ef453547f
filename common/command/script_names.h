// Which scripts a command runs: see rows_scripting.h.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "common/base/text.h"
#include "common/command/command_table.h"
#include "common/command/envelopes.h"

namespace ringhold {

// Whether what follows SCRIPT FLUSH makes sense.
inline bool is_flush_option(std::span<const std::string_view> options) {
  return options.empty() || (options.size() == 1 && (equals_ignore_case(options[0], "sync") ||
                                                     equals_ignore_case(options[0], "async")));
}

// Whether the script's first line has the flag `no-writes`. A substring search is enough, because the shard
// refuses a first line that has these words outside its flags.
inline bool declares_no_writes(std::string_view script) {
  return script.starts_with("#!") && script.substr(0, script.find('\n')).contains("no-writes");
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

// Calls visit(row, args) for EVAL and its kin, as the client has written them. Precondition:
// runs_scripts(row).
template <typename Visit>
void for_each_script(const CommandRow& row, std::span<const std::string_view> args, Visit&& visit) {
  for_each_command(row, args, [&visit](const CommandRow& called, std::span<const std::string_view> command) {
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
