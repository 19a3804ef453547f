// What data servers leave on their disks, as a source: snapshots and backups of caches (.rh), and data
// directories. Each shard is as its file shows it, so several of them are no cut.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "transfer/archive/source_users.h"
#include "transfer/base/records.h"
#include "transfer/base/tasks.h"

namespace ringhold::transfer {

// Whether `path` is a data directory, or its folder `raft`.
bool is_data_directory(Disk& disk, const std::string& path);

// The folder in it that has the log; empty if it is no data directory.
std::string raft_folder(Disk& disk, const std::string& path);

struct ServerFiles {
  std::unique_ptr<Source> source;
  UnixMs time = 0;      // of the newest file; 0 if there is a directory among them
  std::string missing;  // the shards that none of them has, for people
  SourceUsers users;
};

// Within a task. `is_partial`: a damaged file is taken as far as it can be read. `databases`: those that are
// wanted. `half_loaded`: as in CutRequest.
Result<ServerFiles> open_server_files(Tasks& tasks, const std::vector<std::string>& paths, bool is_partial,
                                      DatabaseSet databases, DatabaseSet* half_loaded = nullptr);

}  // namespace ringhold::transfer
