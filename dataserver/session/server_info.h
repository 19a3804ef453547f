// What a data server reports about itself: the figures of INFO, CLUSTER STATUS and METRICS.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "cluster/admin/cluster_status.h"
#include "cluster/peer/messages.h"
#include "cluster/topology/shard_health.h"
#include "common/process/metrics_text.h"
#include "common/process/server_commands.h"
#include "dataserver/node.h"

namespace ringhold {

struct NodeFigures {
  StoreFigures store;
  ClusterFigures cluster;
  std::vector<std::pair<std::string, std::string>> extra;
  BackupState backup;
  ReplicationFigures replication;
};

NodeFigures node_figures(Node& node);
// The leader and the dead replicas of one shard, or of all shards in the order of the topology, as far as
// this server knows. Precondition: there is a topology.
ShardHealth shard_health(const Node& node, const Shard& shard);
std::vector<ShardHealth> all_health(const Node& node);
// The cluster as this server sees it: figures of its own shard only.
ClusterStatus cluster_status(Node& node);
// How far the followers are behind; empty if this server does not lead.
std::vector<FollowerLag> follower_lags(const Node& node);
// The replica's metrics. Precondition: it has started.
void write_replica_metrics(MetricsWriter& out, const Node& node);

}  // namespace ringhold
