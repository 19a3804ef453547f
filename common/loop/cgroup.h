// The limits that the process's control group, and those above it, set for memory and CPU time. Both versions
// of cgroups are read, also side by side.
#pragma once

#include <cstdint>
#include <string>

namespace ringhold {

// 0: there is no limit, or it cannot be read.
struct CgroupLimits {
  std::uint64_t memory_bytes = 0;
  unsigned cores = 0;  // rounded up
};

// Blocks. `root` is put before all paths, for tests.
CgroupLimits read_cgroup_limits(const std::string& root = {});

}  // namespace ringhold
