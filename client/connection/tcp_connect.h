// Connects to a server by TCP, within a deadline.
#pragma once

#include <netdb.h>

#include <atomic>
#include <memory>

#include "client/connection/tls_connection.h"
#include "common/base/result.h"
#include "common/reactor/address.h"

namespace ringhold::client {

// The errors of these functions do not include the address, so the caller should add it.

// look_up() returns at least one address, in the order in which they should be tried.
using AddressList = std::unique_ptr<addrinfo, decltype(&freeaddrinfo)>;
Result<AddressList> look_up(const Address& address);

// Returns a connected, non-blocking socket, which the caller owns.
Result<int> tcp_connect(const addrinfo& target, Deadline deadline, const std::atomic<bool>* interrupt);

// Waits with poll(2) for `events` on one socket. Returns the events that occurred, or 0 at the deadline.
// Fails if `interrupt` becomes true.
Result<short> poll_socket(int socket, short events, Deadline deadline, const std::atomic<bool>* interrupt);

}  // namespace ringhold::client
