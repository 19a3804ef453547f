// Finds out by their content which files of a Redis a path stands for.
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
  std::uint64_t size = 0;  // when it was found; what a server appends later is not read
  bool begins_with_rdb = false;
  bool is_only_rdb = false;  // as far as its two ends tell
  // Redis would load it as an append-only file, and so refuse other bytes behind its RDB.
  bool is_append_only = false;
};

struct FoundFiles {
  std::vector<RedisFile> files;  // in the order of loading; not empty
  std::vector<std::string> warnings;
};

// Within a task. Errors say what `path` is instead, and what to do.
Result<FoundFiles> find_redis_files(Tasks& tasks, const std::string& path);

}  // namespace ringhold::transfer
