// The text of `ringhold SUBCOMMAND --help`, and suggestions for mistyped subcommands. The subcommands that
// ringhold-transfer implements have their help in that program.
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace ringhold::client {

// Returns the help of "ringhold SUBCOMMAND VERB", or of the subcommand if the verb has no help of its own.
// Returns an empty string if neither has help.
std::string subcommand_help(std::string_view subcommand, std::string_view verb = {});

// Returns the subcommand that these words most likely mean, such as "status" for `staus` and "cluster add"
// for `cluster ad`. Returns an empty string if the words begin with a known command, or are closer to a
// command than to a subcommand.
std::string suggest_subcommand(std::span<const std::string> words);

}  // namespace ringhold::client
