// Whether a client may use a command at all.
#pragma once

#include "common/command/command_table.h"
#include "common/process/client_state.h"

namespace ringhold {

enum class Access : std::uint8_t { kAllowed, kNotAuthenticated, kNotPermitted };

inline Access check_access(const ClientState& client, const CommandRow& row) {
  if ((client.role != Role::kNone && client.role >= row.role) || row.has(kNoAuth)) return Access::kAllowed;
  return client.role == Role::kNone ? Access::kNotAuthenticated : Access::kNotPermitted;
}

}  // namespace ringhold
