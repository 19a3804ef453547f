// Chooses the server that creates a shard, its founder. If an empty server did so while another one still had
// the shard's keys, clients would lose those keys. So a founder is named only after all replicas have
// reported what data they have, and a shard never gets a second one.
#pragma once

#include <string>
#include <vector>

#include "cluster/control/servers.h"

namespace ringhold::control {

// The best founder among the shard's replicas by what they have reported: preferably one that already has
// data of a shard, and among those the leader.
const Address& founder_of(const Servers& servers, const ShardSpec& spec);

// Whether all replicas have reported what data they have, except those that have been down for long: any of
// them may have the shard's keys.
bool is_heard(const Servers& servers, const ShardSpec& spec, MonoTime now);

// The founders of the durable shards in `specs` for which is_heard() is true.
std::vector<ShardFounder> founders_of(const Servers& servers, const std::vector<ShardSpec>& specs,
                                      MonoTime now);

// An error if the first servers.json lists servers with data of different shards as one shard, else an empty
// text. Precondition: all have identified themselves.
std::string mixed_shards_in(const Servers& servers, const std::vector<ShardSpec>& specs);

// An error if a listed server has keys that the cluster would not keep, else an empty text.
// `running` is null before the cluster is created.
std::string outside_keys_in(const Servers& servers, const std::vector<ShardSpec>& specs,
                            const Topology* running);

}  // namespace ringhold::control
