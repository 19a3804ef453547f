// The one table of the client's subcommands. The command line, --help, completion and the prompt all read it.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace ringhold::client {

// What carries a subcommand out: main.cpp has a case for each.
enum class SubcommandKind : std::uint8_t {
  kStatus,
  kEvents,
  kCluster,
  kTenant,
  kRevocation,
  kDashboard,
  kTunnel,
  kTransfer
};

struct Subcommand {
  std::string_view name;
  SubcommandKind kind;
  bool needs_admin = false;  // it takes admin.crt by default
  std::string_view hint;     // what follows the name, for the prompt
  std::string_view words;    // what Tab offers after the name, separated by blanks
  std::string_view help;     // its lines of --help
};

std::span<const Subcommand> subcommands();
// Null if there is none. Names are in lower case.
const Subcommand* subcommand_named(std::string_view name);
// The subcommand that these words call. Null if they are a command for the server, as `cluster info` and
// `restore KEY TTL PAYLOAD` are. `lacks_last_word`: one more will be read from standard input (-x).
const Subcommand* find_subcommand(std::span<const std::string> words, bool lacks_last_word = false);

}  // namespace ringhold::client
