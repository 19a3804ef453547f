// `ringhold --eval FILE KEY... , ARG...` runs a Lua script from a file, as in redis-cli.
#pragma once

#include <string>
#include <vector>

#include "client/modes/session.h"

namespace ringhold::client {

// The first word that is a comma separates the keys from the arguments. The file may be in any encoding that
// read_text() supports, and "-" means standard input. Returns the exit code.
int run_eval(const Session& session, const std::string& path, std::vector<std::string> words,
             const Repetition& repetition);

}  // namespace ringhold::client
