// Splits the command line into the client's options and a command or subcommand. A command's own arguments
// never count as options, so LRANGE k 0 -1 works.
#pragma once

#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/text/subcommands.h"

namespace ringhold::client {

struct CommandWords {
  std::vector<std::string> options;
  // The command and its arguments. With --eval, it holds the script's keys and arguments. For `status` it is
  // empty. For `tunnel` and `dashboard` it holds --socket or --port and the value.
  std::vector<std::string> command;
  std::optional<std::vector<std::string>> program;  // The words after "--" in `tunnel -- COMMAND`.
  const Subcommand* subcommand = nullptr;
  // True if the words ask for the help of a subcommand that ringhold-transfer implements.
  bool transfer_help = false;
  // An option that precedes a subcommand of ringhold-transfer, such as `backup`, although it belongs after
  // it. Empty if there is none.
  std::string misplaced_option;
  std::string unsupported_option;  // The first option that only redis-cli supports.

  bool is(SubcommandKind kind) const { return subcommand != nullptr && subcommand->kind == kind; }
  bool listens() const { return is(SubcommandKind::kTunnel) || is(SubcommandKind::kDashboard); }
  // Returns true for a tunnel that runs no program. Any local program can use such a tunnel without a secret,
  // so the tunnel must not log in on its clients' behalf.
  bool is_open_tunnel() const { return is(SubcommandKind::kTunnel) && !program; }
};

CommandWords split_command_line(int argc, const char* const* argv);

// Returns the subcommand's help if the words contain --help or -h, and otherwise an empty string.
std::string requested_subcommand_help(const CommandWords& words);
// Returns true if the command is `cluster`, without anything after it.
bool is_bare_cluster(const CommandWords& words);

// Returns the position of the last option with one of these names. Nullopt compares less than any position.
std::optional<std::size_t> find_last_option(const std::vector<std::string>& options,
                                            std::initializer_list<std::string_view> names);
// Returns true if a URL is in a position where an error message would print it, including its password.
bool has_stray_url(const CommandWords& words);

}  // namespace ringhold::client
