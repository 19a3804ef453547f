// Whether a link has reached the server that it is for. A certificate does not say so: servers often share
// one, and a name may still lead to an IP address that another server has taken over.
#pragma once

#include <optional>

#include "cluster/peer/messages.h"

namespace ringhold {

// The address that the server advertises; nullopt if its release does not tell.
std::optional<Address> advertised_address(const WelcomeMessage& server);

// An error if `server` is not the one that advertises `wanted`, as far as its release tells. `topology` may
// be null.
Result<void> check_server(const Address& wanted, const WelcomeMessage& server, const Topology* topology);

// Whether `wanted` may be another spelling of the server's address: one of the two is an IP address, or one
// name is the other with a domain.
bool may_be_alias(const Address& wanted, const WelcomeMessage& server);

}  // namespace ringhold
