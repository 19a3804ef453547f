// `ringhold status` shows the state of the cluster.
#pragma once

#include <chrono>

#include "client/modes/session.h"

namespace ringhold::client {

// Requests CLUSTER STATUS, and prints it as a table or as unchanged JSON. The exit code is 0 if the server
// answered, whatever the status is.
int run_status(const Session& session);

// Prints the status repeatedly until Ctrl-C or q. On a terminal it redraws the alternate screen, and prints
// the last status on exit. Otherwise it prints one status after another. A server that does not answer is
// asked again.
int watch_status(const Session& session, std::chrono::milliseconds interval);

// Prints only the warnings, or the whole status for JSON output. Returns kExitFailed if there are warnings.
int check_status(const Session& session);

}  // namespace ringhold::client
