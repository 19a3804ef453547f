// `ringhold tunnel` and `ringhold dashboard`: they take plaintext on this machine, and pass it on over TLS.
// Each function returns the exit code. Precondition: options.tunnel
#pragma once

#include <optional>

#include "client/connection/connection.h"
#include "client/modes/options.h"

namespace ringhold::client {

// These run until SIGINT or SIGTERM.
int run_tunnel(const ClientOptions& options);
int run_dashboard(const ClientOptions& options, const std::optional<Credentials>& credentials);

// Replaces this process with the program, and leaves the tunnel to a background process.
int run_with_tunnel(const ClientOptions& options, const std::optional<Credentials>& credentials);

}  // namespace ringhold::client
