// Target: the state of the cluster that a restore or import writes to, as all shards reported it at about the
// same time.
#pragma once

#include <chrono>
#include <optional>
#include <set>
#include <vector>

#include "common/types/value_type.h"
#include "dataserver/load/load_job.h"
#include "transfer/cluster/cluster.h"
#include "transfer/load/clock_offset.h"

namespace ringhold::transfer {

struct TargetShard {
  // Returns the databases that the chosen job has cleared on this shard. They contain only keys that the job
  // has loaded.
  DatabaseSet cleared_by_job() const;

  ShardName name;
  ShardInfo info;
  LoadStatus status;
  std::optional<LoadJob> job = {};  // The job from `status` that Target::choose_job() has selected.
  ClockOffset clock = {};           // The clock by which the shard's keys expire.
};

struct Target {
  // Sets each shard's `job` to its job with this name, whether that job is open or has ended.
  void choose_job(std::uint64_t name);
  // Returns the chosen job from a shard on which it is open, or null if it is open on no shard.
  const LoadJob* open_job() const;
  // Returns all jobs that are open on at least one shard, without duplicates.
  std::vector<LoadSpec> all_open_jobs() const;
  // Returns the subset of `databases` that has keys on at least one shard.
  DatabaseSet filled(DatabaseSet databases) const;
  // Returns the number of keys in `database`. Shards on which the chosen job has cleared the database are not
  // counted.
  std::uint64_t preexisting_keys(Database database) const;
  // Returns the subset of `databases` for which preexisting_keys() is not 0.
  DatabaseSet in_use(DatabaseSet databases) const;
  // Returns the clock of the shard that differs least from `other`.
  ClockOffset clock_nearest_to(const ClockOffset& other) const;
  // Returns the attempts (LoadSpec::run) in these databases that some shard has ended with success.
  std::set<std::uint64_t> completed_runs(DatabaseSet databases) const;

  Layout layout;
  std::vector<TargetShard> shards;  // In the same order as `layout.shards`.
};

// Asks every shard for its key counts, memory and jobs.
Result<Target> survey(Cluster& cluster);
// Like survey(cluster), but also chooses the job with this name.
Result<Target> survey(Cluster& cluster, std::uint64_t name);
Result<LoadStatus> load_status(ShardLink& link, std::chrono::microseconds timeout = limits::kShardTimeout);

// Sends LOAD END to every shard on which the chosen job is open with the attempt id `run`. Returns an error
// if a shard is unreachable, or refuses to end the job as requested.
Result<void> end_run(Cluster& cluster, const Target& target, std::uint64_t run, bool is_done);

}  // namespace ringhold::transfer
