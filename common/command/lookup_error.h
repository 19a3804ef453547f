// The errors for requests that name no command, word for word Redis 7.0's: clients compare them. For a
// command that only Redis has, they name the missing feature instead of the arguments. Also the errors for
// keys that cannot be used together: Redis's text, followed by the remedy.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "common/command/command_table.h"

namespace ringhold {

inline constexpr std::string_view kCrossSlot =
    "CROSSSLOT Keys in request don't hash to the same slot; databases 1 to 15 (SELECT), and a proxy's "
    "--one-redis address, take any keys together";

// What keeps a command from being executed for a time.
inline constexpr std::string_view kBusy =
    "BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.";
inline constexpr std::string_view kOutOfMemory = "OOM command not allowed when used memory > 'maxmemory'.";
// ... and a transaction.
inline constexpr std::string_view kTransactionBusy =
    "EXECABORT Transaction discarded because of: BUSY Redis is busy running a script. You can only call "
    "SCRIPT KILL or SHUTDOWN NOSAVE.";
inline constexpr std::string_view kTransactionOutOfMemory =
    "EXECABORT Transaction discarded because of: OOM command not allowed when used memory > 'maxmemory'.";

// While a database is being loaded: dataserver/load.
inline constexpr std::string_view kLoadInProgress =
    "LOADING a restore or import is in progress; `ringhold status` names it";
inline constexpr std::string_view kImportFollows =
    "READONLY this database follows a Redis until `ringhold import --finish`";
inline constexpr std::string_view kNoSuchShard = "NOSHARD there is no such shard";

inline constexpr std::string_view kUnknownScript = "NOSCRIPT No matching script. Please use EVAL.";

// "ERR unknown command 'foo', with args beginning with: 'a' 'b' "; what is quoted is cut after 128 bytes.
// "ERR unknown command 'EVAL': Ringhold has no scripts or functions"
std::string unknown_command_error(std::span<const std::string_view> args);
// "ERR unknown subcommand 'x'. Try CONFIG HELP."
std::string unknown_subcommand_error(std::span<const std::string_view> args);
// "ERR wrong number of arguments for 'config|get' command"
std::string arity_error(const CommandRow& row);

}  // namespace ringhold
