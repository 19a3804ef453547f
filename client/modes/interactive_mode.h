// The client's interactive prompt.
#pragma once

#include "client/modes/options.h"
#include "client/modes/session.h"

namespace ringhold::client {

// Reads commands with line editing until quit, exit or Ctrl-D. A lost connection is reopened for the next
// command. Error replies are shown, but do not affect the exit code.
int run_interactive(const Session& session, const ClientOptions& options);

}  // namespace ringhold::client
