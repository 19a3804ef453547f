// Relays one connection of `ringhold tunnel` or `ringhold dashboard`. The relay blocks, so it runs on its own
// thread.
#pragma once

#include <functional>
#include <memory>

#include "client/connection/tls_connection.h"
#include "client/gates/gate.h"
#include "common/base/result.h"

namespace ringhold::client {

// The two sides of one tunnelled connection: the local program's socket, and the means to reach the server.
struct RelayEnds {
  int program = -1;  // The non-blocking socket of the local program.
  int stop = -1;     // A descriptor that becomes readable when the tunnel ends.
  // The connection is closed unless the program has passed the Gate's checks by this time.
  Deadline admit_by;
  std::function<Result<std::unique_ptr<TlsConnection>>()> connect;
  std::function<std::unique_ptr<Gate>()> make_gate;
};

// Copies bytes in both directions until the connection ends. The caller should print any error.
Result<void> relay_connection(const RelayEnds& ends);

}  // namespace ringhold::client
