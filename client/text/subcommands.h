// The table of the client's subcommands. The command line, --help, completion and the prompt all use it.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace ringhold::client {

// Selects the code that runs a subcommand. main.cpp has a case for each kind.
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
  bool needs_admin = false;  // If true, admin.crt is used by default.
  std::string_view hint;     // The syntax that the prompt shows after the name.
  std::string_view words;    // The completions after the name, separated by spaces.
  std::string_view help;     // The subcommand's lines in --help.
};

std::span<const Subcommand> subcommands();
// Returns null if there is no such subcommand. Names are in lower case.
const Subcommand* subcommand_named(std::string_view name);
// Returns the subcommand that these words call, or null if they are a command for the server, such as
// `cluster info` or `restore KEY TTL PAYLOAD`. `lacks_last_word` is true if one more word will be read from
// standard input (-x).
const Subcommand* find_subcommand(std::span<const std::string> words, bool lacks_last_word = false);

}  // namespace ringhold::client
