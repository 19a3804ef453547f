// What a data server reports of its machine's resources. It travels in pongs, and ends in CLUSTER STATUS.
#pragma once

#include <cstdint>
#include <string>

#include "common/base/limits.h"
#include "common/base/text.h"

namespace ringhold {

// The largest key that commands on several slots have lately copied, if it is large.
struct CopiedKey {
  std::string name;         // printable
  std::uint64_t bytes = 0;  // 0: there is none
  bool operator==(const CopiedKey&) const = default;

  std::string warning() const {
    return "commands on keys of several slots copy the key '" + name + "' of " + format_bytes(bytes) +
           " each time, and fail from " + format_bytes(limits::kCopyBytesMax) +
           " on: give their keys one hash tag, or use a database from 1 to 15";
  }
};

struct ServerUsage {
  std::uint64_t cpu_millicores = 0;  // over the last second
  std::uint64_t resident_bytes = 0;
  std::uint64_t memory_limit_bytes = 0;  // of its cgroup; 0: none
  std::uint64_t machine_memory_bytes = 0;
  CopiedKey copied = {};
  std::string backup_failure = {};  // BackupState::failure, of a backup or a snapshot
  bool operator==(const ServerUsage&) const = default;
};

}  // namespace ringhold
