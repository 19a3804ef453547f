// Checks whether a link has reached the intended server. The certificate does not prove that: servers often
// share a certificate, and a host name may still resolve to an IP address that another server has taken over.
#pragma once

#include <optional>

#include "cluster/peer/messages.h"

namespace ringhold {

// Returns the address that the server advertises, or nullopt if that is malformed.
std::optional<Address> advertised_address(const WelcomeMessage& server);

// Returns an error if `server` is not the server that advertises `wanted`.
Result<void> check_server(const Address& wanted, const WelcomeMessage& server);

// Returns true if `wanted` may be another spelling of the server's address. That is the case if either is an
// IP address, or if one name is the other name plus a domain.
bool may_be_alias(const Address& wanted, const WelcomeMessage& server);

}  // namespace ringhold
