// Copies one snapshot of a shard into an archive, and checks each chunk of it on the way. Within a task.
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
  std::string reader;  // the archiver's name for itself
  bool is_new = true;  // else the newest one that the leader has
  // `total` is 0 while it is not known.
  std::function<void(std::uint64_t bytes, std::uint64_t total)> on_progress;
};

struct CopiedSnapshot {
  Volume* volume = nullptr;  // that has its objects
  SnapshotRecord record;     // without its history; it is in no volume yet
  LogScanner::State state;
};

// On failure it sets `is_store_error` if the archive could not be written.
Result<CopiedSnapshot> copy_snapshot(Cluster& cluster, ArchiveWriter& writer, const CopyRequest& request,
                                     bool& is_store_error);

}  // namespace ringhold::transfer
