// A Source that reads the files of data servers: snapshots, cache backups with their journals, and data
// directories. Each shard is restored as its file shows it, so several files do not form a consistent point
// in time.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "transfer/archive/source_users.h"
#include "transfer/base/records.h"
#include "transfer/base/tasks.h"

namespace ringhold::transfer {

// True if `path` is a data directory or its `raft` subfolder.
bool is_data_directory(Disk& disk, const std::string& path);

// Returns the folder at or below `path` that contains the log, or an empty string if `path` is not a data
// directory.
std::string raft_folder(Disk& disk, const std::string& path);

struct ServerFiles {
  std::unique_ptr<Source> source;
  UnixMs time = 0;      // The time of the newest file, or 0 if any path is a data directory.
  std::string missing;  // A message that names the shards that no file covers, or empty.
  SourceUsers users;
};

// Opens the files at `paths` as one source. If `is_partial` is true, a damaged file is used as far as it can
// be read. `databases` are the databases to restore. For `half_loaded`, see CutRequest::half_loaded. This
// must be called from a task.
Result<ServerFiles> open_server_files(Tasks& tasks, const std::vector<std::string>& paths, bool is_partial,
                                      DatabaseSet databases, DatabaseSet* half_loaded = nullptr);

}  // namespace ringhold::transfer
