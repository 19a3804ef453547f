// ClosingJob: closes databases to their clients for `ringhold export --finish`, and keeps all their keys. Its
// functions block, so they must be called from a single task (transfer/base/tasks.h).
//
// To the shards it looks like a restore that never sends any keys (dataserver/load/README.md). Clients get
// -LOADING, even after a failover or a restart. The slots do not move, and an abort deletes nothing. A shard begins a job
// only while it holds no locks for transactions, and grants no locks afterwards. So every transaction across
// shards is either complete or refused.
//
// The job outlasts this process. Only `ringhold export --abort` or reopen() ends it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "transfer/base/progress.h"
#include "transfer/load/job_choice.h"

namespace ringhold::transfer {

class ClosingJob {
 public:
  // Asks all shards for their jobs, as refresh() does, and closes nothing yet. `destination` is a URL or a
  // path.
  static Result<ClosingJob> inspect(Cluster& cluster, const std::string& destination, Selection selection);

  // Asks all shards for their jobs again. It fails if a restore or import is changing the exported databases,
  // or if any import is following a Redis.
  Result<void> refresh();

  // The following functions describe the cluster as it was when the shards were last asked. is_closed()
  // returns true if the exported databases are closed at every shard.
  bool is_closed() const;
  // Returns the job of an earlier --finish that has succeeded for some of the exported databases, or null.
  const LoadJob* finished() const;
  // Returns true if the job closes all databases that the cluster's clients can use.
  bool closes_everything() const;
  // Names what the job closes, such as "the cluster" or "a part of the cluster (database 3)".
  std::string subject() const;
  // Names the databases that have keys and that no export has closed, or returns an empty string.
  std::string describe_keys_left_out() const;

  // Returns the error with which close() would fail, without closing anything.
  Result<void> check_can_close() const;
  // Closes the databases to clients. It first waits for a running slot migration to end. If an earlier export
  // has not succeeded, this export takes over its job.
  Result<void> close(Progress& progress);
  // Fails if a cache with exported keys has restarted since inspect(), because it may have lost acknowledged
  // writes. It must be called when the keys have been copied from the shards. A later restart loses nothing that
  // the export needs.
  Result<void> check_no_cache_restarted();
  // Fails unless every shard has stayed closed since close().
  Result<void> check_still_closed();
  // Records at all shards that the destination has every key.
  Result<void> mark_finished();
  // Opens the databases again after a failed export. They stay closed if they were closed before this process
  // started, or if somebody may have begun to use the destination. Returns a sentence about the cluster's
  // state, or an empty string if the cluster was never closed.
  std::string reopen();

 private:
  ClosingJob(Cluster& cluster, LoadSpec spec, Target target)
      : cluster_(cluster), spec_(std::move(spec)), target_(std::move(target)) {}

  Result<void> check_no_conflicting_job() const;
  void compare_lives();
  // Returns true if the shard owns any slots that the job closes.
  bool owns_closed_slots(std::size_t shard) const;
  bool is_closed_by(std::uint64_t run) const;
  DatabaseSet keys_left_out() const;

  Cluster& cluster_;
  LoadSpec spec_;
  Target target_;
  // The ShardInfo::life with which each shard with exported keys was first seen, by the shard's id.
  std::map<std::string, std::uint64_t> lives_;
  std::string restarted_cache_;  // The name of a shard whose life has changed, or empty.
  bool has_tried_to_close_ = false;
  bool may_reopen_ = false;
};

// Returns the job of a --finish that has succeeded and still closes some of `databases`, or null.
const LoadJob* find_finished_export(const Target& target, DatabaseSet databases);

// Implements `ringhold export --abort`, which opens a closed cluster again. It ends no restore or import. The
// shards that answer are opened even if other shards do not answer.
Result<Report> abort_export(Cluster& cluster, const JobChoice& choice);

}  // namespace ringhold::transfer
