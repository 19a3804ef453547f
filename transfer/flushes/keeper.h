// Keeper: a replica that keeps the files that undo flushes (cluster/raft_io/kept_history.h), as this program
// reaches it. For code in a task.
#pragma once

#include <memory>
#include <string>

#include "cluster/raft_io/kept_list.h"
#include "transfer/cluster/cluster.h"

namespace ringhold::transfer {

class Keeper {
 public:
  virtual ~Keeper() = default;
  // For people.
  virtual std::string name() const = 0;
  virtual Result<raft_io::KeptList> list() = 0;
  // A file that `list` names. It must not outlive the keeper.
  virtual Result<std::unique_ptr<ReadableFile>> open(const raft_io::KeptList& list,
                                                     const std::string& file) = 0;
  // Whether a pending point will be kept in a moment.
  virtual bool runs() const { return true; }
};

// Whichever replica leads the shard, through the cluster's address.
std::shared_ptr<Keeper> leader_keeper(Cluster& cluster, const ShardName& shard);
// One server, at its own address.
std::shared_ptr<Keeper> server_keeper(Cluster& cluster, const Address& address);
// `folder` has a replica's log.
std::shared_ptr<Keeper> directory_keeper(Disk& disk, const std::string& folder);

}  // namespace ringhold::transfer
