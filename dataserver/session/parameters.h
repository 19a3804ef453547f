// Defines the parameters of a data server that CONFIG GET shows and CONFIG SET changes.
#pragma once

#include <string>

#include "dataserver/pubsub/keyspace_notifications.h"
#include "dataserver/session/process_state.h"

namespace ringhold {

// Adds all parameters to `process.config`. All arguments must stay valid while the table is in use.
void add_parameters(ProcessState& process, const DataServerOptions& options, LocalShard& shard);
// Adds the parameters that belong to the cluster, with setters that apply a value to this server alone. The
// table is that of ServerSettings.
void add_data_parameters(ConfigTable& config, const DataServerOptions& options, LocalShard& shard,
                         KeyspaceNotifications& notifications);

}  // namespace ringhold
