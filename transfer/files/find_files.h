// Determines which Redis files a path refers to, based on their content.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"
#include "transfer/base/tasks.h"

namespace ringhold::transfer {

struct RedisFile {
  std::string path;
  std::uint64_t size = 0;  // The size when the file was found. Data that a server appends later is not read.
  bool begins_with_rdb = false;
  bool is_only_rdb = false;  // True if the file's beginning and end suggest that no commands follow the RDB.
  // True if Redis would load the file as an append-only file, and would therefore reject anything but
  // commands after its RDB.
  bool is_append_only = false;
};

struct FoundFiles {
  std::vector<RedisFile> files;  // The files in loading order. There is at least one.
  std::vector<std::string> warnings;
};

// Returns the Redis files at `path`. An error says what `path` is instead, and what to do. This must be
// called from a task.
Result<FoundFiles> find_redis_files(Tasks& tasks, const std::string& path);

}  // namespace ringhold::transfer
