// Target: what all shards of a cluster said of themselves, at about one moment.
#pragma once

#include <optional>
#include <vector>

#include "common/base/value_type.h"
#include "dataserver/load/load_job.h"
#include "transfer/cluster/cluster.h"

namespace ringhold::transfer {

struct TargetShard {
  // The databases in which it has only the keys that its open job has loaded.
  DatabaseSet cleared_by_job() const;

  ShardName name;
  ShardInfo info;
  LoadStatus status;
  std::optional<LoadJob> job = {};  // among those of the status: see Target::choose_job()
};

struct Target {
  // Makes the job of that name, open or ended, the `job` of each shard that has it.
  void choose_job(std::uint64_t name);
  // That job at some shard that has it open; null if none has.
  const LoadJob* open_job() const;
  // The jobs of any name that some shard has open, each once.
  std::vector<LoadSpec> all_open_jobs() const;
  // Those of `databases` that have keys on some shard.
  DatabaseSet filled(DatabaseSet databases) const;
  // The keys of a database, without those that the open job has loaded in place of others.
  std::uint64_t keys_of_clients(Database database) const;
  // Those of `databases` that have such keys.
  DatabaseSet in_use(DatabaseSet databases) const;
  bool has_level(ReleaseLevel level) const;
  // Whether the key's shard does.
  bool knows_field_deadlines(std::string_view key, Database database) const {
    return can_hold(shards[layout.owner(key, database)].info.level, kTimedHashNeeds);
  }

  Layout layout;
  std::vector<TargetShard> shards;  // as in the layout
};

Result<Target> survey(Cluster& cluster);
// With the job of that name chosen.
Result<Target> survey(Cluster& cluster, std::uint64_t name);
Result<LoadStatus> load_status(ShardLink& link);

// LOAD END at all shards whose chosen job has the run open. Errors if one cannot be reached, or does not end
// it that way.
Result<void> end_run(Cluster& cluster, const Target& target, std::uint64_t run, bool is_done);

}  // namespace ringhold::transfer
