// How a cluster continues after it has permanently lost its durable authority (CLUSTER FORGET).
//
// Another shard creates the first topology of a new generation, which overrides all decisions of the old
// authority. The successor must start from the newest of those decisions that any shard has acted on.
// Otherwise, keys that have moved would be looked up at their old shard. Every process must also choose the
// same successor, or two shards could create different topologies with the same version.
#pragma once

#include <string>

#include "cluster/control/servers.h"

namespace ringhold::control {

// Returns the first other durable shard that has slots, or else the first cache that has slots. Returns null
// if no other shard has any slots.
const Shard* successor_of_lost_authority(const Topology& topology);

// Returns why the authority cannot be given up now, or an empty string if it can. `leaderless` is how long
// the authority has had no leader.
std::string why_authority_cannot_be_replaced(const Servers& servers, const Topology& topology,
                                             MonoTime::duration leaderless);

}  // namespace ringhold::control
