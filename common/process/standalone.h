// What a client of a proxy's --one-redis address, or of a tenant, is refused, because a standalone Redis
// refuses it. Libraries that find a cluster would go to the proxy's other address, and use another database.
#pragma once

#include <string_view>

#include "common/command/row_parts.h"
#include "common/process/client_state.h"

namespace ringhold {

inline constexpr std::string_view kClusterDisabled = "ERR This instance has cluster support disabled";

inline bool sees_standalone(const ClientState& client) {
  return client.first_database == kOneRedis || client.tenant != nullptr;
}

// Ringhold's own commands about the cluster still work, so that `ringhold status` does.
inline bool is_refused_as_standalone(const ClientState& client, const CommandRow& row) {
  return sees_standalone(client) && row.group == CommandGroup::kCluster && row.since != rows::kOurs;
}

}  // namespace ringhold
