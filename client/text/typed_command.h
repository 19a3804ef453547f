// What a person typed, or a pipe sent, on one line.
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
  std::vector<std::string> args;  // empty: nothing was typed
  std::uint32_t repeat = 1;       // "5 incr x"
};

// Splits a line as redis-cli does. Unbalanced quotes, a repeat prefix out of range, a name that is not plain
// text, and a header of the protocol are errors.
Result<TypedCommand> parse_typed_command(std::string_view line);
// For a line with an error: whether the next lines may be a part of its values, and so must not be run.
bool may_continue(std::string_view line);
bool is_quit(std::span<const std::string> args);

// The positions of the keys among the first arguments of a command, which need not be whole yet; ascending.
std::vector<std::uint32_t> key_positions_so_far(std::span<const std::string_view> args);

// Whether a command takes as long as it takes, longer than any time-out: it waits on purpose (BLPOP), or
// until all keys are on the disk (SAVE).
bool may_block(std::span<const std::string> args);

// Whether a command bears a password, and so must not be remembered: AUTH, HELLO ... AUTH, CONFIG SET of a
// password, ACL SETUSER, MIGRATE ... AUTH, a subcommand with -a or --pass, and any command with a URL like
// redis://user:password@host.
bool bears_password(std::span<const std::string> args);
// The same for a line that could not be split: any trace of one counts.
bool may_bear_password(std::string_view line);

// A server's error for an unknown command repeats the arguments. This cuts them off at a URL, which may have
// a password: after a mistyped `import`, for one.
void hide_echoed_url(ReplyValue& reply);

}  // namespace ringhold::client
