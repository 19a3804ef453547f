// Determines which servers a shard depends on: whether a server can be stopped safely, and which servers must
// be started when the shard is down. The answers are based on the shard's Raft voters. During a membership
// change, these differ from the replicas in servers.json.
#pragma once

#include <optional>
#include <string>

#include "cluster/admin/cluster_status.h"

namespace ringhold {

// Returns true if a server that is up reports that it leads the shard, and at least one of the shard's
// replicas in servers.json is not down.
bool has_live_leader(const ShardStatus& shard);

// Returns whether the shard keeps serving if only this server is stopped. A replica that is being removed
// from the shard is never safe to stop. Returns nullopt if the server is not up, or if the state of another
// voter is unknown.
std::optional<bool> is_safe_to_stop(const ShardStatus& shard, const ReplicaStatus& replica);

// For a shard without a leader, returns advice on how to bring it back, such as "start db-1:9443 or
// db-2:9443". Returns an empty string if there is no advice.
std::string recovery_advice(const ShardStatus& shard);

// For a shard that is serving although a voter is down, returns a sentence that names the servers which must
// keep running. Returns an empty string if the shard can lose another server.
std::string quorum_warning(const ShardStatus& shard);

// Returns the address of a voter that is running and has its data, or an empty string if there is none.
std::string running_voter(const ShardStatus& shard);

}  // namespace ringhold
