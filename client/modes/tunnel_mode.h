// `ringhold tunnel`: takes plaintext from programs on this machine, and passes it on over TLS.
#pragma once

#include "client/modes/options.h"

namespace ringhold::client {

// Runs until SIGINT or SIGTERM, and returns the exit code. Precondition: options.tunnel
int run_tunnel(const ClientOptions& options);

}  // namespace ringhold::client
