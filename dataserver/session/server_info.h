// ServerInfo gathers what a data server reports about itself in INFO, CLUSTER and METRICS. It changes
// nothing.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "cluster/admin/cluster_commands.h"
#include "cluster/admin/cluster_status.h"
#include "common/process/metrics_text.h"
#include "dataserver/dispatch/forwarder.h"
#include "dataserver/session/process_state.h"
#include "dataserver/shard/durable_shard.h"

namespace ringhold {

class ServerInfo {
 public:
  struct Snapshot {
    StoreFigures store;
    ClusterFigures cluster;
    // Additional fields for INFO, as pairs of a name and a value.
    std::vector<std::pair<std::string, std::string>> extra;
    BackupState backup;
    ReplicationFigures replication;
  };

  // `durable` points to the same object as `shard`, or is null if the shard is a cache.
  ServerInfo(const Clock& clock, LocalShard& shard, const DurableShard* durable, const Forwarder& forwarder,
             ProcessState& process)
      : clock_(clock), shard_(shard), durable_(durable), forwarder_(forwarder), process_(process) {}

  // Fills only the parts of the snapshot that `needs` asks for.
  Snapshot snapshot(ServerNeeds needs) const;
  // Returns the leader and the dead replicas of a shard, as far as this server knows them.
  ShardHealth shard_health(const Shard& shard) const;
  // Returns this server's view of the cluster. Only its own shard has statistics.
  ClusterStatus cluster_status() const;
  ClusterCommandContext cluster_context(const CommandRow& row, std::span<const std::string_view> args,
                                        ReplyWriter& reply) const;
  // Returns how far each follower is behind, or nothing if this server is not the leader.
  std::vector<FollowerLag> follower_lags() const;
  // Returns the members of the shard, or nothing if this server has no log.
  std::vector<MemberFigures> members() const;
  // Returns the time of the shard's newest backup, and its unfinished restores and imports.
  TransferFigures transfers() const;
  // Writes the backup and job metrics if this server is the leader, and the replica's metrics once the
  // replica has started.
  void write_replica_metrics(MetricsWriter& out) const;

 private:
  const Replica* replica() const { return durable_ != nullptr ? durable_->replica() : nullptr; }
  bool is_alive(const raft::Progress& follower) const;
  StoreFigures store_info() const;
  BackupState backup_state() const;
  // Returns the state of the shard's backups to archives.
  ArchiveStatus archive() const;
  ReplicationFigures replication_info() const;
  ReplicaStatus replica_status(const raft::Member& member) const;
  std::vector<ReplicaStatus> replica_statuses() const;

  const Clock& clock_;
  LocalShard& shard_;
  const DurableShard* durable_;
  const Forwarder& forwarder_;
  ProcessState& process_;
};

}  // namespace ringhold
