// Sorts the words of the command line into the client's options and a command or subcommand. A command's own
// words never count as options: LRANGE k 0 -1.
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
  // With --eval, its keys and arguments. Empty for `status`; for `tunnel` and `dashboard`, --socket or --port
  // and the value.
  std::vector<std::string> command;
  std::optional<std::vector<std::string>> program;  // what follows "--" after `tunnel`
  const Subcommand* subcommand = nullptr;
  bool transfer_help = false;
  std::string misplaced;  // an option before the verb of a transfer that does not say how to connect
  std::string absent;     // the first option that only redis-cli has

  bool is(SubcommandKind kind) const { return subcommand != nullptr && subcommand->kind == kind; }
  bool listens() const { return is(SubcommandKind::kTunnel) || is(SubcommandKind::kDashboard); }
  // A tunnel without a program of its own has no secret, so it lends no password.
  bool is_open_tunnel() const { return is(SubcommandKind::kTunnel) && !program; }
};

CommandWords sort_words(int argc, const char* const* argv);

// The subcommand's own help if the words ask for it with --help or -h. Otherwise it is empty.
std::string asked_subcommand_help(const CommandWords& words);
// Whether the command is `cluster`, without anything after it.
bool is_bare_cluster(const CommandWords& words);

// The position of the last option with one of these names. None is less than any position.
std::optional<std::size_t> find_last_option(const std::vector<std::string>& options,
                                            std::initializer_list<std::string_view> names);
// Whether a URL stands where an error would quote it, with its password.
bool has_stray_url(const CommandWords& words);

}  // namespace ringhold::client
