// Parses one line that was typed at the prompt or read from a pipe.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"
#include "common/resp/reply_parser.h"

namespace ringhold::client {

struct TypedCommand {
  std::vector<std::string> args;  // Empty for a blank line.
  std::uint32_t repeat = 1;       // The repeat count, as in "5 incr x".
};

// Splits a line as redis-cli does. Fails on unbalanced quotes, a repeat count out of range, a command name
// that is not plain text, and a RESP header.
Result<TypedCommand> parse_typed_command(std::string_view line);
// For a line that failed to parse, returns true if the following lines may continue one of its values. Those
// lines must not be run as commands.
bool may_continue(std::string_view line);
bool is_quit(std::span<const std::string> args);

// Returns the positions of the keys in a command that may still be incomplete, in ascending order.
std::vector<std::uint32_t> key_positions_so_far(std::span<const std::string_view> args);

// Returns true if no timeout should apply to a command, because it blocks on purpose (BLPOP) or waits until
// all keys are on disk (SAVE).
bool may_block(std::span<const std::string> args);

// Returns true if a command contains a password, and so must not be saved in the history. This covers AUTH,
// HELLO ... AUTH, CONFIG SET of a password, ACL SETUSER, MIGRATE ... AUTH, a subcommand with -a or --pass,
// and any command with a URL like redis://user:password@host.
bool contains_password(std::span<const std::string> args);
// Like contains_password(), for a line that could not be split. Any hint of a password counts.
bool may_contain_password(std::string_view line);

// A server's error for an unknown command repeats the arguments, for example after a mistyped `import`. This
// function truncates the error at a URL, which may contain a password.
void hide_echoed_url(ReplyValue& reply);

}  // namespace ringhold::client
