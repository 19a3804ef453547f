// ClosingJob: closes databases to their clients for `ringhold export --finish`, and keeps all their keys. For
// code in one task.
//
// It is a load job that never gets a step (dataserver/load/README.md). Clients get -LOADING, also after a
// failover, the slots do not move, and an abort deletes nothing. A shard begins a job only while it has no
// locks, and grants none afterwards, so every transaction across shards is either whole or refused.
//
// The job outlasts this process. Only `ringhold export --abort`, or reopen(), ends it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "transfer/base/progress.h"
#include "transfer/load/job_choice.h"

namespace ringhold::transfer {

class ClosingJob {
 public:
  // Asks all shards for their jobs, as refresh() does. `destination` is a URL or a path.
  static Result<ClosingJob> look(Cluster& cluster, const std::string& destination, Selection selection);

  // Asks all shards again. It fails if a restore or import is changing these databases, or any import follows
  // a source.
  Result<void> refresh();

  // These three describe the cluster as it was when the shards were last asked.
  bool is_closed() const;
  // The job of an earlier --finish that has succeeded for some of these databases, or null.
  const LoadJob* finished() const;
  // Whether the last --finish had this destination, has succeeded, and still keeps every shard closed.
  bool is_finished_here() const;

  // The error that close() would have.
  Result<void> check_can_close() const;
  // Waits for a resize, and takes the job over from an export that has not succeeded.
  Result<void> close(Progress& progress);
  // Fails unless every shard has stayed closed since close().
  Result<void> check_still_closed();
  // Records at all shards that the destination has every key.
  Result<void> mark_finished();
  // After a failure: opens the databases, unless they were closed before this process came, or somebody may
  // have begun to use the destination. Returns a sentence about the cluster's state, or nothing if it was
  // never closed.
  std::string reopen();

 private:
  ClosingJob(Cluster& cluster, LoadSpec spec, std::uint64_t destination_id, Target target)
      : cluster_(cluster),
        spec_(std::move(spec)),
        destination_id_(destination_id),
        target_(std::move(target)) {}

  Result<void> check_no_load() const;
  // Whether the shard owns any slots that the job closes.
  bool matters(std::size_t shard) const;
  bool is_closed_by(std::uint64_t run) const;

  Cluster& cluster_;
  LoadSpec spec_;
  std::uint64_t destination_id_;
  Target target_;
  bool has_tried_ = false;
  bool may_reopen_ = false;
};

// `ringhold export --abort`. It ends no restore or import, and opens the shards that answer even if others do
// not.
Result<Report> abort_export(Cluster& cluster, const JobChoice& choice);

}  // namespace ringhold::transfer
