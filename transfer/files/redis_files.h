// What a Redis leaves on its disk, as a source: an RDB file, an append-only file with or without an RDB in
// front, a manifest or its folder, a data directory with any of these. Files may be gzipped.
#pragma once

#include <memory>
#include <string>

#include "transfer/base/records.h"
#include "transfer/base/tasks.h"

namespace ringhold::transfer {

struct RedisFilesOptions {
  std::string work_dir;  // exists; for what a large append-only file needs while it is replayed
  // An append-only file may end in the middle of a command, as after a crash; otherwise that is an error.
  bool allows_cut_end = false;
};

// Within a task. Errors say what `path` is, if it is none of these, and what to do.
Result<std::unique_ptr<Source>> open_redis_files(Tasks& tasks, const std::string& path,
                                                 const RedisFilesOptions& options);

}  // namespace ringhold::transfer
