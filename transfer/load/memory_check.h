// Decides, before anything is changed, whether the shards have room for a source's keys beside the keys that
// stay. A dry run and the real run use the same check.
#pragma once

#include <functional>

#include "transfer/load/fit_check.h"

namespace ringhold::transfer {

struct MemoryQuestion {
  const Selection& selection;
  const Target& target;
  const Contents& contents;
  // Passes the source's records to a sink once more.
  std::function<Result<void>(RecordSink&)> read;
  DatabaseSet replaced = {};  // The databases whose current keys will be deleted.
  bool merges = false;        // If true, a key that exists already is kept or overwritten.
  bool overwrites = false;    // If true, such a key needs the difference between its new and its old memory.
  UnixMs now = 0;             // See FitCheck::Options::now.
};

// Returns an error if a shard would exceed its --max-memory. If the estimate in `contents` leaves any doubt,
// this reads the source again, and measures its keys in a store like the shards'.
Result<void> check_memory(Cluster& cluster, Progress& progress, const MemoryQuestion& question);

}  // namespace ringhold::transfer
