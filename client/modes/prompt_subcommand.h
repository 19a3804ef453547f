// Subcommands at the prompt. Each runs as a child process of this program, so it behaves as in the shell,
// with all its options, and a new one needs no code here.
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
  std::vector<std::string> words;  // from its name on
};
// None if the words are for the server. The name may be in capitals, or follow the word `ringhold`.
std::optional<TypedSubcommand> find_typed_subcommand(std::vector<std::string> words);

// Runs it with the server and the user of `session`, and the other settings of `options`, and waits for its
// end. An error if it could not be started; it reports its own failures.
// Returns whether the subcommand has succeeded.
Result<bool> run_as_child(const TypedSubcommand& typed, const Session& session, const ClientOptions& options);

}  // namespace ringhold::client
