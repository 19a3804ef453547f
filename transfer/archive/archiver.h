// The archiver backs up a running cluster, either once or continuously. README.md describes how it works. It
// must run in a task.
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
  // True for a continuous backup (--follow).
  bool follows = false;
  bool no_snapshot = false;
  // True if the archive is only an intermediate step of an export. Its objects are then not read back for
  // verification, and the cluster does not count it as a backup.
  bool is_temporary = false;
  // If set, the shards know the archive by this name instead of the store's location. A new archiver
  // displaces a running archiver with the same name.
  std::optional<std::string> name;
  std::optional<std::chrono::milliseconds> keep;
  std::optional<std::chrono::milliseconds> snapshot_interval;
  // A continuous backup gives up when the store or the cluster has been failing for this long.
  std::optional<std::chrono::milliseconds> give_up_after;
  // When this returns true, a continuous backup uploads what it has fetched, and returns.
  std::function<bool()> is_stopping;
};

struct Archived {
  // The newest time that the archive can restore, by the local clock, or 0 if there is none.
  UnixMs time = 0;
  std::uint64_t bytes = 0;
  std::size_t shards = 0;
  std::size_t pruned = 0;  // The number of volumes (folders of old backups) that retention has deleted.
};

Result<Archived> archive(Cluster& cluster, ObjectStore& store, Progress& progress,
                         const ArchiverOptions& options);

}  // namespace ringhold::transfer
