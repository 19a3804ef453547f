// Which servers a shard depends on: whether one can be stopped, and which must be started when the shard is
// down. The answers go by the shard's voters, which differ from the replicas in servers.json during a change.
#pragma once

#include <optional>
#include <string>

#include "cluster/admin/cluster_status.h"

namespace ringhold {

// Whether a server that is up reports to lead the shard.
bool has_live_leader(const ShardStatus& shard);

// Whether the shard goes on serving if this server alone is stopped. A leaving member is never safe to stop.
// Nullopt if the server is not up, or if the state of another voter is not known.
std::optional<bool> is_safe_to_stop(const ShardStatus& shard, const ReplicaStatus& replica);

// For a shard without a leader: what would bring it back, such as "start db-1:9443 or db-2:9443". Empty if
// that is not known.
std::string cure_for_shard(const ShardStatus& shard);

// For a shard that serves although a voter is down: a sentence that names the servers which must keep
// running. Empty if the shard can lose another one.
std::string quorum_warning(const ShardStatus& shard);

// The address of a voter that is running with its data; empty if there is none.
std::string running_voter(const ShardStatus& shard);

}  // namespace ringhold
