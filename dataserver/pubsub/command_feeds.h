// CommandFeeds: the parts of a server that hear of each command before it is executed.
#pragma once

#include "dataserver/pubsub/command_monitor.h"
#include "dataserver/pubsub/key_tracking.h"

namespace ringhold {

struct CommandFeeds {
  KeyTracking tracking;
  CommandMonitor monitor;
};

}  // namespace ringhold
