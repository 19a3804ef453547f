// Decides which client commands are recorded as cluster events, and builds those events. An event never
// contains a password, a password hash or a value.
#pragma once

#include <optional>
#include <span>
#include <string_view>

#include "common/command/command_table.h"
#include "common/process/client_state.h"
#include "common/process/cluster_event.h"

namespace ringhold {

// Returns nullopt if the command is not recorded as an event.
std::optional<EventKind> event_kind_of(const CommandRow& row);
// Returns the event for FLUSHALL, or for FLUSHDB of `database`. `tenant` is the database's owner, or null.
ClusterEvent flush_event(const CommandRow& row, Database database, const Tenant* tenant);
// Returns the event to record if the command succeeds in `database`. Returns nullopt if the command is not
// recorded, or cannot succeed.
std::optional<ClusterEvent> command_event(const CommandRow& row, std::span<const std::string_view> args,
                                          const ClientState& client, Database database);
EventCaller event_caller(const ClientState& client);

}  // namespace ringhold
