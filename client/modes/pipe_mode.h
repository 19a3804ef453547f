// Runs many commands from the file descriptor `input`. Commands are pipelined while input is available. If
// the input arrives slowly, each reply is printed as soon as it comes.
//
// Both modes stop at the end of the input, at `quit`, and wherever it is unclear where a command ends. Errors
// are printed to stderr with their position, and make the exit code 1. With --stop-at-error, the first error
// ends the run.
#pragma once

#include <chrono>

#include "client/modes/session.h"

namespace ringhold::client {

// Reads one command from each line, quoted as in redis-cli.
int run_piped(const Session& session, int input);

// Implements --pipe, which reads commands in RESP. `timeout` applies to a silent server, and 0 disables it.
int run_protocol(const Session& session, int input, std::chrono::seconds timeout);

}  // namespace ringhold::client
