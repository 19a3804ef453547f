// The events that a proxy derives from changes of the topology. Their ids are derived from the topology's
// version, so each event appears once, no matter how many proxies see it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cluster/events/event_set.h"
#include "cluster/topology/topology.h"

namespace ringhold::events {

// Returns events for an edit, for the start or end of a slot migration, and for each shard that has left.
std::vector<ClusterEvent> events_between(const Topology& before, const Topology& now);
// Returns the event for an edit of servers.json that was refused. `running` is the current topology, or null.
ClusterEvent refused_edit_event(const Topology* running, const std::string& why);
// Returns the number of slots with which the latest slot migration started, or 0 if that is unknown.
std::uint64_t slots_of_last_move(const EventSet& set);

}  // namespace ringhold::events
