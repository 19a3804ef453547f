// Many commands from the file descriptor `input`. They are sent ahead of their replies as long as input is
// there, so a slow writer gets each reply at once and a fast one full speed.
//
// Both modes end at the input's end, at `quit`, and where it is not certain how far a command reaches. Errors
// go to stderr with their place, and make the exit code 1. With --stop-at-error, the first error ends the
// run.
#pragma once

#include <chrono>

#include "client/modes/session.h"

namespace ringhold::client {

// One command per line, quoted as in redis-cli.
int run_piped(const Session& session, int input);

// --pipe: commands in Redis's protocol. `timeout` is for a silent server; 0: none.
int run_protocol(const Session& session, int input, std::chrono::seconds timeout);

}  // namespace ringhold::client
