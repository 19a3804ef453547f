// How a cluster goes on after it has lost its durable authority for good (CLUSTER FORGET).
//
// Another shard makes the first topology of a new generation, which outranks all that the old authority has
// decided. So it must start from the newest of these that any shard has acted on, or keys that have moved
// would be looked for where they were. And it must be the same shard whoever asks, or two could make
// different topologies of one version.
#pragma once

#include <string>

#include "cluster/control/servers.h"

namespace ringhold::control {

// The first durable shard that has slots, or else the first cache that has; null if no other shard has any.
const Shard* successor_of_lost_authority(const Topology& topology);

// Why the authority, which has had no leader for `leaderless`, cannot be given up now; empty if it can.
std::string why_authority_stays(const Servers& servers, const Topology& topology,
                                MonoTime::duration leaderless);

}  // namespace ringhold::control
