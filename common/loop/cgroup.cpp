#include "common/loop/cgroup.h"

#include <uv.h>

#include <fstream>
#include <iterator>
#include <sstream>
#include <vector>

#include "common/base/text.h"

namespace ringhold {

namespace {

std::vector<std::string> fields_in(std::istream&& text) {
  return {std::istream_iterator<std::string>(text), std::istream_iterator<std::string>()};
}

// Returns the number in the given field of a file. Returns 0 for "max", for -1, and if the field is missing.
std::uint64_t number_in_file(const std::string& path, std::size_t field = 0) {
  const std::vector<std::string> fields = fields_in(std::ifstream(path));
  return field < fields.size() ? parse_uint64(fields[field]).value_or(0) : 0;
}

bool lists_controller(const std::string& list, const std::string& controller) {
  return ("," + list + ",").find("," + controller + ",") != std::string::npos;
}

// Returns the directories of the process's cgroup and its ancestors, as far as they are mounted. An empty
// `controller` selects cgroups v2. The file formats are described in cgroups(7) and proc(5).
std::vector<std::string> cgroup_folders(const std::string& root, const std::string& controller) {
  std::string group;
  std::ifstream groups(root + "/proc/self/cgroup");
  for (std::string id, list, path;
       getline(groups, id, ':') && getline(groups, list, ':') && getline(groups, path);) {
    if (lists_controller(list, controller)) group = path;
  }
  std::ifstream mounts(root + "/proc/self/mountinfo");
  for (std::string line; !group.empty() && getline(mounts, line);) {
    // A line of mountinfo has the form: ID PARENT DEVICE ROOT MOUNT-POINT ... - TYPE SOURCE OPTIONS
    const std::vector<std::string> fields = fields_in(std::istringstream(line));
    if (fields.size() < 10) continue;
    const std::string& type = fields[fields.size() - 3];
    if (controller.empty() ? type != "cgroup2"
                           : type != "cgroup" || !lists_controller(fields.back(), controller))
      continue;
    const std::string shown = fields[3] == "/" ? "" : fields[3];
    if (!(group + "/").starts_with(shown + "/")) continue;
    std::vector<std::string> folders;
    for (std::string below = group.substr(shown.size());; below.resize(below.rfind('/'))) {
      folders.push_back((root + fields[4]).append(below));
      if (below.empty()) return folders;
    }
  }
  return {};
}

template <typename Number>
void lower_to(Number& limit, std::uint64_t other) {
  if (other != 0 && (limit == 0 || other < limit)) limit = static_cast<Number>(other);
}

std::uint64_t cores_of_quota(std::uint64_t quota, std::uint64_t period) {
  return period == 0 ? 0 : (quota + period - 1) / period;
}

}  // namespace

CgroupLimits read_cgroup_limits(const std::string& root) {
  CgroupLimits limits;
  for (const std::string& folder : cgroup_folders(root, "")) {
    lower_to(limits.memory_bytes, number_in_file(folder + "/memory.max"));
    // Above memory.high the kernel throttles the process, which then misses its heartbeats.
    lower_to(limits.memory_bytes, number_in_file(folder + "/memory.high"));
    lower_to(limits.cores,
             cores_of_quota(number_in_file(folder + "/cpu.max"), number_in_file(folder + "/cpu.max", 1)));
  }
  for (const std::string& folder : cgroup_folders(root, "memory"))
    lower_to(limits.memory_bytes, number_in_file(folder + "/memory.limit_in_bytes"));
  for (const std::string& folder : cgroup_folders(root, "cpu")) {
    lower_to(limits.cores, cores_of_quota(number_in_file(folder + "/cpu.cfs_quota_us"),
                                          number_in_file(folder + "/cpu.cfs_period_us")));
  }
  // cgroups v1 reports a huge number if there is no limit.
  if (limits.memory_bytes >= uv_get_total_memory()) limits.memory_bytes = 0;
  return limits;
}

}  // namespace ringhold
