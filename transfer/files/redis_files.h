// A Source that reads the files of a Redis: an RDB file, an append-only file with or without an RDB preamble,
// a manifest or its folder, or a data directory with any of these. The files may be gzipped.
#pragma once

#include <memory>
#include <string>

#include "transfer/base/records.h"
#include "transfer/base/tasks.h"

namespace ringhold::transfer {

struct RedisFilesOptions {
  std::string work_dir;  // An existing directory for the partitions of a large append-only file.
  // If true, an append-only file may end in the middle of a command, as it may after a crash. Otherwise that
  // is an error.
  bool allows_cut_end = false;
};

// If `path` is not a supported kind of file, the error says what it is and what to do. This must be called
// from a task.
Result<std::unique_ptr<Source>> open_redis_files(Tasks& tasks, const std::string& path,
                                                 const RedisFilesOptions& options);

}  // namespace ringhold::transfer
