// Reaching a server by TCP, within a deadline.
#pragma once

#include <netdb.h>

#include <atomic>
#include <memory>

#include "client/connection/tls_connection.h"
#include "common/base/result.h"
#include "common/reactor/address.h"

namespace ringhold::client {

// Errors are sentences without the address in front.

// The addresses of the host, at least one, in the order in which they should be tried.
using AddressList = std::unique_ptr<addrinfo, decltype(&freeaddrinfo)>;
Result<AddressList> look_up(const Address& address);

// A connected, non-blocking socket, owned by the caller.
Result<int> tcp_connect(const addrinfo& target, Deadline deadline, const std::atomic<bool>* interrupt);

// poll(2) on one socket until one of `events`, the deadline or the interrupt: the events, or 0 at the
// deadline.
Result<short> poll_socket(int socket, short events, Deadline deadline, const std::atomic<bool>* interrupt);

}  // namespace ringhold::client
