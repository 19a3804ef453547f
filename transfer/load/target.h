// Target: what all shards of a cluster said of themselves, at about one moment.
#pragma once

#include <optional>
#include <vector>

#include "dataserver/load/load_job.h"
#include "transfer/cluster/cluster.h"

namespace ringhold::transfer {

struct TargetShard {
  ShardName name;
  ShardInfo info;
  LoadStatus status;
};

struct Target {
  // The job of some shard that has an open one; null if none has.
  const LoadJob* open_job() const;
  // Those of `databases` that have keys on some shard.
  DatabaseSet filled(DatabaseSet databases) const;
  // Whether the key's shard does.
  bool knows_field_deadlines(std::string_view key, Database database) const {
    return shards[layout.owner(key, database)].info.level >= kLevelOfFieldDeadlines;
  }

  Layout layout;
  std::vector<TargetShard> shards;  // as in the layout
};

Result<Target> survey(Cluster& cluster);
Result<LoadStatus> load_status(ShardLink& link);

// LOAD END at all shards that have the run open. Errors if one cannot be reached, or does not end it that
// way.
Result<void> end_run(Cluster& cluster, const Target& target, std::uint64_t run, bool is_done);

}  // namespace ringhold::transfer
