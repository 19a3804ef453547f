// Copies one snapshot of a shard into an archive, and verifies each chunk on the way. This must run in a
// task.
#pragma once

#include <functional>
#include <string>

#include "transfer/archive/archive_writer.h"
#include "transfer/archive/log_scanner.h"
#include "transfer/cluster/cluster.h"

namespace ringhold::transfer {

struct CopyRequest {
  ShardName shard;
  ShardInfo info;
  std::string reader;  // The name by which the archiver identifies itself to the shard.
  bool is_new = true;  // If true, take a new snapshot. If false, copy the leader's newest existing snapshot.
  // Reports the bytes copied so far. `total` is 0 while the size is unknown.
  std::function<void(std::uint64_t bytes, std::uint64_t total)> on_progress;
};

struct CopiedSnapshot {
  Volume* volume = nullptr;  // The volume that holds the snapshot's objects.
  SnapshotRecord record;     // The caller must set SnapshotRecord::history, and add the record to the volume.
  LogScanner::State state;
};

// Copies the snapshot. Sets `is_store_error` if the copy fails because the archive cannot be written.
Result<CopiedSnapshot> copy_snapshot(Cluster& cluster, ArchiveWriter& writer, const CopyRequest& request,
                                     bool& is_store_error);

}  // namespace ringhold::transfer
