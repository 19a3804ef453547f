// `ringhold tenant add`, `set`, `list`, `remove` and `drop`.
#pragma once

#include "client/modes/options.h"
#include "client/modes/session.h"

namespace ringhold::client {

// Returns the exit code.
int run_tenant(const Session& session, const ClientOptions& options);

}  // namespace ringhold::client
