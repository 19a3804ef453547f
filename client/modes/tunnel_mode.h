// `ringhold tunnel` and `ringhold dashboard` accept plaintext connections on this machine, and forward them
// over TLS. Each function returns the exit code, and requires that options.tunnel is set.
#pragma once

#include <optional>

#include "client/connection/connection.h"
#include "client/modes/options.h"

namespace ringhold::client {

// These two functions run until SIGINT or SIGTERM.
int run_tunnel(const ClientOptions& options);
int run_dashboard(const ClientOptions& options, const std::optional<Credentials>& credentials);

// Replaces this process with the program, and leaves the tunnel to a background process.
int run_with_tunnel(const ClientOptions& options, const std::optional<Credentials>& credentials);

}  // namespace ringhold::client
