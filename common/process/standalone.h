// Clients of a proxy's --one-redis address and clients of tenants see a standalone Redis, so Redis Cluster
// commands are refused for them. Otherwise, client libraries would discover a cluster, connect to the proxy's
// other address, and use a different database.
#pragma once

#include <string_view>

#include "common/command/row_parts.h"
#include "common/process/client_state.h"

namespace ringhold {

inline constexpr std::string_view kClusterDisabled = "ERR This instance has cluster support disabled";

inline bool sees_standalone(const ClientState& client) {
  return client.first_database == kOneRedis || client.tenant != nullptr;
}

// Ringhold's own cluster commands are not refused, so that `ringhold status` still works.
inline bool is_refused_as_standalone(const ClientState& client, const CommandRow& row) {
  return sees_standalone(client) && row.group == CommandGroup::kCluster && row.since != rows::kOurs;
}

}  // namespace ringhold
