#include "cluster/peer/server_identity.h"

#include <fmt/format.h>

namespace ringhold {

std::optional<Address> advertised_address(const WelcomeMessage& server) {
  const Result<Address> address = parse_address(server.address);
  return address.ok() ? std::optional(*address) : std::nullopt;
}

Result<void> check_server(const Address& wanted, const WelcomeMessage& server) {
  if (advertised_address(server) == wanted) return {};
  return Error{fmt::format("another server answers there, which advertises {}: check DNS and --advertise",
                           server.address)};
}

bool may_be_alias(const Address& wanted, const WelcomeMessage& server) {
  const std::optional<Address> advertised = advertised_address(server);
  if (!advertised || !advertised->is_named() || !wanted.is_named()) return true;
  const std::string one = wanted.host + '.';
  const std::string other = advertised->host + '.';
  return one.starts_with(other) || other.starts_with(one);
}

}  // namespace ringhold
