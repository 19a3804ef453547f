// Creates, lists and removes directories. Blocks, so it is for start-up and tools. Errors are for people.
#pragma once

#include <string>
#include <vector>

#include "common/base/result.h"
#include "common/reactor/disk.h"

namespace ringhold {

// Creates the directory and its missing parents, with mode 0700, and syncs their parent directories.
Result<void> make_directory(const std::string& path);

// The names of the files in it, sorted, without subdirectories.
Result<std::vector<std::string>> list_directory(const std::string& path);

// See Disk.
Result<std::vector<std::string>> list_subdirectories(const std::string& path);
Result<void> remove_directory(const std::string& path);
Result<PathInfo> inspect_path(const std::string& path);

}  // namespace ringhold
