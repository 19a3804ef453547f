// Yields the keys and function libraries of one point in time, one shard at a time. If a shard's log changes
// nothing before that time, the keys are streamed from its snapshot. Otherwise the shard is replayed in
// memory.
#pragma once

#include <functional>

#include "transfer/archive/coverage.h"
#include "transfer/base/records.h"

namespace ringhold::transfer {

struct PickOptions {
  DatabaseSet databases;    // The databases to read.
  bool is_partial = false;  // If true, a damaged log is used up to the damage.
  // Called for a damaged snapshot. If this returns no error, the snapshot is used up to the damage.
  std::function<Result<void>(const Span& span, const Error& damage)> on_damaged_snapshot;
  // Called before returning an error that a different point in time would avoid.
  std::function<void()> on_unrestorable_time;
  // Called with each shard's topology at the restored point in time.
  std::function<void(const TopologyPtr&)> on_topology;
  // Receives the databases that a restore or import had filled only partly. See CutRequest::half_loaded.
  DatabaseSet* half_loaded = nullptr;
};

// Passes the keys and function libraries of `cut` to `sink`. This must be called from a task.
Result<void> read_picks(Tasks& tasks, ObjectStore& store, const Cut& cut, const PickOptions& options,
                        RecordSink& sink);

}  // namespace ringhold::transfer
