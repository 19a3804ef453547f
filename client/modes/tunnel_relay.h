// One connection through `ringhold tunnel`. It blocks, on a thread of its own.
#pragma once

#include <functional>
#include <memory>

#include "client/connection/tls_connection.h"
#include "common/base/result.h"

namespace ringhold::client {

struct RelayEnds {
  int program = -1;  // a non-blocking socket
  int stop = -1;     // becomes readable when the tunnel ends
  std::function<Result<std::unique_ptr<TlsConnection>>()> connect;
};

// Copies bytes both ways until the connection is over. An error is worth a line on stderr.
Result<void> relay_connection(const RelayEnds& ends);

// Sends an error reply to a program of which nothing has been passed on.
void refuse_program(int socket, const Error& why);

}  // namespace ringhold::client
