// `ringhold --bigkeys`: the largest keys of each type.
#pragma once

#include <chrono>

#include "client/modes/session.h"

namespace ringhold::client {

// Looks at every key, a page at a time, with a pause between two pages, and sums up; after Ctrl-C what was
// seen until then. The exit code is 1 if not all were seen.
int run_bigkeys(const Session& session, std::chrono::milliseconds pause);

}  // namespace ringhold::client
