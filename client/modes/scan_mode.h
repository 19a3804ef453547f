// `ringhold --scan`: the names of all keys.
#pragma once

#include <chrono>

#include "client/modes/session.h"
#include "client/text/key_scan.h"

namespace ringhold::client {

// One key a line, as its bytes, quoted at a terminal, or as JSON; with a pause between two SCANs. The exit
// code is 1 if not all were seen.
int run_scan(const Session& session, KeyScan::Options options, std::chrono::milliseconds pause);

}  // namespace ringhold::client
