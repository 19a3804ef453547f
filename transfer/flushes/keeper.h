// Keeper: gives access to the snapshots and logs that one replica keeps so that flushes can be undone (see
// cluster/raft_io/kept_history.h). It may be used only from a task.
#pragma once

#include <memory>
#include <string>

#include "cluster/raft_io/kept_list.h"
#include "transfer/cluster/cluster.h"

namespace ringhold::transfer {

class Keeper {
 public:
  virtual ~Keeper() = default;
  // Returns a name for messages.
  virtual std::string name() const = 0;
  virtual Result<raft_io::KeptList> list() = 0;
  // Opens a file that `list` names. The file must not outlive the Keeper.
  virtual Result<std::unique_ptr<ReadableFile>> open(const raft_io::KeptList& list,
                                                     const std::string& file) = 0;
  // Returns true if the replica is running, so that it will soon store the files for a recent flush.
  virtual bool is_running() const { return true; }
};

// Returns a Keeper for the shard's current leader, reached through the cluster's address.
std::shared_ptr<Keeper> leader_keeper(Cluster& cluster, const ShardName& shard);
// Returns a Keeper for one server, reached at its own address.
std::shared_ptr<Keeper> server_keeper(Cluster& cluster, const Address& address);
// Returns a Keeper that reads `folder`, which contains a replica's log.
std::shared_ptr<Keeper> directory_keeper(Disk& disk, const std::string& folder);

}  // namespace ringhold::transfer
