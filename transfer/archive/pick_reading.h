// Yields the keys and functions of a cut, one shard after the other. A shard whose log changes nothing before
// the cut is read straight from its snapshot; any other is replayed in memory.
#pragma once

#include <functional>

#include "transfer/archive/coverage.h"
#include "transfer/base/records.h"

namespace ringhold::transfer {

struct PickOptions {
  DatabaseSet databases;    // that are wanted
  bool is_partial = false;  // a log that is damaged ends where it can be read
  // Unless this returns an error, the snapshot ends where it can be read.
  std::function<Result<void>(const Span& span, const Error& damage)> on_damaged_snapshot;
  // Comes before an error that another time would not have.
  std::function<void()> on_unfit_time;
  // Gets the topology of each shard at the cut.
  std::function<void(const TopologyPtr&)> on_topology;
  DatabaseSet* half_loaded = nullptr;  // see CutRequest
};

// Within a task.
Result<void> read_picks(Tasks& tasks, ObjectStore& store, const Cut& cut, const PickOptions& options,
                        RecordSink& sink);

}  // namespace ringhold::transfer
