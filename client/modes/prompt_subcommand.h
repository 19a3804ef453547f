// Runs subcommands that are typed at the prompt. Each runs as a child process of this program. So it behaves
// as it does in the shell, with all its options, and a new subcommand needs no code here.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/modes/options.h"
#include "client/modes/session.h"
#include "client/text/subcommands.h"

namespace ringhold::client {

struct TypedSubcommand {
  const Subcommand* subcommand;
  std::vector<std::string> words;  // The subcommand's name and arguments.
};
// Returns nullopt if the words are a command for the server. The name may be in upper case, and may follow
// the word `ringhold`.
std::optional<TypedSubcommand> find_typed_subcommand(std::vector<std::string> words);

// Runs the subcommand with the server and user of `session` and the other settings of `options`, and waits
// for it. Returns whether it succeeded, or an error if it could not be started. The subcommand reports its
// own failures.
Result<bool> run_as_child(const TypedSubcommand& typed, const Session& session, const ClientOptions& options);

}  // namespace ringhold::client
