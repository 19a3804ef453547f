// `ringhold --scan` prints the names of all keys.
#pragma once

#include <chrono>

#include "client/modes/session.h"
#include "client/text/key_scan.h"

namespace ringhold::client {

// Prints one key on each line: raw, quoted on a terminal, or as JSON. It pauses between SCANs. The exit code
// is 1 if not all keys were seen.
int run_scan(const Session& session, KeyScan::Options options, std::chrono::milliseconds pause);

}  // namespace ringhold::client
