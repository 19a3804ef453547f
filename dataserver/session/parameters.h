// The parameters of a data server that CONFIG shows and sets at run time.
#pragma once

#include <string>

#include "dataserver/pubsub/keyspace_notifications.h"
#include "dataserver/session/process_state.h"

namespace ringhold {

// Adds them to `process.config`. All arguments must outlive its use.
void add_parameters(ProcessState& process, const DataServerOptions& options, LocalShard& shard,
                    KeyspaceNotifications& notifications);

}  // namespace ringhold
