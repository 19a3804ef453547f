// The EVENTS command: its arguments, who may see which event, and its JSON reply (docs/events.md).
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "cluster/events/event_set.h"
#include "cluster/events/limits.h"
#include "common/base/result.h"
#include "common/process/client_state.h"

namespace ringhold::events {

struct EventQuery {
  std::uint64_t count = limits::kEventsListedByDefault;
  std::uint64_t since = 0;
  std::optional<EventKind> kind = {};
  // The remaining fields describe the caller, whose rights decide which events are listed.
  bool is_admin = false;
  TenantId tenant_id = kNoTenant;
  std::string tenant = {};  // Empty if the caller is not a tenant.
};

// Parses the arguments of EVENTS. On failure, the error's message is the reply for the client.
Result<EventQuery> parse_event_query(std::span<const std::string_view> args, const ClientState& client);
std::string events_json(const EventSet& set, const EventQuery& query, UnixMs now);

}  // namespace ringhold::events
