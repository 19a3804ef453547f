// The archiver: backs up a running cluster, once or without end. README.md says how. Within a task.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "transfer/base/progress.h"
#include "transfer/cluster/cluster.h"
#include "transfer/storage/object_store.h"

namespace ringhold::transfer {

struct ArchiverOptions {
  bool follows = false;
  bool no_snapshot = false;
  // The archive serves an export, and is deleted: it is not read back, and the cluster does not count it as a
  // backup.
  bool is_temporary = false;
  // For the shards, in place of the store's location. An archiver takes over from one of the same name.
  std::optional<std::string> name;
  std::optional<std::chrono::milliseconds> keep;
  std::optional<std::chrono::milliseconds> snapshot_interval;
  // One that follows fails if the store or the cluster has done so for this long.
  std::optional<std::chrono::milliseconds> give_up_after;
  std::function<bool()> is_stopping;  // one that follows then stores what it has, and returns
};

struct Archived {
  UnixMs time = 0;  // of the newest cut, by this clock; 0: there is none
  std::uint64_t bytes = 0;
  std::size_t shards = 0;
  std::size_t pruned = 0;  // volumes
};

Result<Archived> archive(Cluster& cluster, ObjectStore& store, Progress& progress,
                         const ArchiverOptions& options);

}  // namespace ringhold::transfer
