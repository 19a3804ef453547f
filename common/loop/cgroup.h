// Reads the memory and CPU limits of the process's cgroup and its ancestors. It supports cgroups v1, v2, and
// systems that mount both.
#pragma once

#include <cstdint>
#include <string>

namespace ringhold {

// A field is 0 if there is no limit, or if the limit cannot be read.
struct CgroupLimits {
  std::uint64_t memory_bytes = 0;
  unsigned cores = 0;  // The CPU quota, rounded up to whole cores.
};

// This function blocks on file reads. Tests pass `root`, which is prepended to all paths.
CgroupLimits read_cgroup_limits(const std::string& root = {});

}  // namespace ringhold
