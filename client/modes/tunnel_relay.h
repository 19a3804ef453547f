// One connection through `ringhold tunnel` or `ringhold dashboard`. It blocks, on a thread of its own.
#pragma once

#include <functional>
#include <memory>

#include "client/connection/tls_connection.h"
#include "client/gates/gate.h"
#include "common/base/result.h"

namespace ringhold::client {

struct RelayEnds {
  int program = -1;   // a non-blocking socket
  int stop = -1;      // becomes readable when the tunnel ends
  Deadline admit_by;  // the connection is closed unless the gate has admitted it by then
  std::function<Result<std::unique_ptr<TlsConnection>>()> connect;
  std::function<std::unique_ptr<Gate>()> make_gate;
};

// Copies bytes both ways until the connection is over. An error is worth a line on stderr.
Result<void> relay_connection(const RelayEnds& ends);

}  // namespace ringhold::client
