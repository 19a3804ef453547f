#include "common/loop/cgroup.h"

#include <doctest/doctest.h>

#include <filesystem>
#include <map>

#include "tests/unit/net/test_certificates.h"

namespace ringhold::test {
namespace {

CgroupLimits limits_with(const std::map<std::string, std::string>& files) {
  const TempDir disk;
  for (const auto& [name, content] : files) {
    std::filesystem::create_directories(std::filesystem::path(disk.path(name)).parent_path());
    disk.write(name, content + "\n");
  }
  return read_cgroup_limits(disk.path("."));
}

TEST_CASE("cgroup: in version 2, the lowest limit on the way to the top counts") {
  const CgroupLimits found = limits_with({
      {"proc/self/cgroup", "0::/system.slice/ringhold.service"},
      {"proc/self/mountinfo",
       "35 25 0:30 / /sys/fs/cgroup rw,nosuid shared:9 - cgroup2 cgroup2 rw,nsdelegate"},
      {"sys/fs/cgroup/system.slice/memory.max", "300000000"},
      {"sys/fs/cgroup/system.slice/cpu.max", "max 100000"},
      {"sys/fs/cgroup/system.slice/ringhold.service/memory.max", "max"},
      {"sys/fs/cgroup/system.slice/ringhold.service/cpu.max", "150000 100000"},
  });
  CHECK(found.memory_bytes == 300'000'000);
  CHECK(found.cores == 2);
}

TEST_CASE("cgroup: memory.high is a limit, too") {
  const auto limit_with = [](const char* high, const char* max) {
    return limits_with({{"proc/self/cgroup", "0::/"},
                        {"proc/self/mountinfo", "35 25 0:30 / /sys/fs/cgroup rw - cgroup2 cgroup2 rw"},
                        {"sys/fs/cgroup/memory.high", high},
                        {"sys/fs/cgroup/memory.max", max}})
        .memory_bytes;
  };
  CHECK(limit_with("200000000", "max") == 200'000'000);
  CHECK(limit_with("200000000", "300000000") == 200'000'000);
  CHECK(limit_with("max", "300000000") == 300'000'000);
}

TEST_CASE("cgroup: in version 1, a container sees its own group as the top") {
  const CgroupLimits found = limits_with({
      {"proc/self/cgroup", "4:memory:/docker/1f\n2:cpu,cpuacct:/docker/1f\n0::/"},
      {"proc/self/mountinfo",
       "41 40 0:33 /docker/1f /sys/fs/cgroup/memory ro - cgroup cgroup rw,memory\n"
       "42 40 0:34 /docker/1f /sys/fs/cgroup/cpu,cpuacct ro - cgroup cgroup rw,cpu,cpuacct"},
      {"sys/fs/cgroup/memory/memory.limit_in_bytes", "200000000"},
      {"sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "10000"},
      {"sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us", "100000"},
  });
  CHECK(found.memory_bytes == 200'000'000);
  CHECK(found.cores == 1);
}

TEST_CASE("cgroup: no limit, and no files") {
  const CgroupLimits found = limits_with({
      {"proc/self/cgroup", "4:memory:/\n2:cpu:/"},
      {"proc/self/mountinfo",
       "41 40 0:33 / /m ro - cgroup cgroup rw,memory\n42 40 0:34 / /c ro - cgroup cgroup rw,cpu"},
      {"m/memory.limit_in_bytes", "9223372036854771712"},
      {"c/cpu.cfs_quota_us", "-1"},
      {"c/cpu.cfs_period_us", "100000"},
  });
  CHECK((found.memory_bytes == 0 && found.cores == 0));
  CHECK(limits_with({}).memory_bytes == 0);
}

}  // namespace
}  // namespace ringhold::test
