// The resource usage that a data server reports. It is sent in pongs, and shown by CLUSTER STATUS.
#pragma once

#include <cstdint>
#include <string>

#include "common/base/limits.h"
#include "common/base/text.h"

namespace ringhold {

// The largest key that commands on keys of several slots have recently had to copy from its shard. It is
// reported only if it is large.
struct CopiedKey {
  // The key's name, escaped for printing.
  std::string name;
  // The key's size, or 0 if there is no such key.
  std::uint64_t bytes = 0;
  bool operator==(const CopiedKey&) const = default;

  std::string warning() const {
    return "commands on keys of several slots copy the key '" + name + "' of " + format_bytes(bytes) +
           " each time, and fail from " + format_bytes(limits::kCopyBytesMax) +
           " on: give their keys one hash tag, or use a database from 1 to 15";
  }
};

struct ServerUsage {
  std::uint64_t cpu_millicores = 0;  // Averaged over the last second.
  std::uint64_t resident_bytes = 0;
  std::uint64_t memory_limit_bytes = 0;  // The limit of the server's cgroup, or 0 if it has none.
  std::uint64_t machine_memory_bytes = 0;
  CopiedKey copied = {};
  // The reason why the last backup or snapshot failed (BackupState::failure).
  std::string backup_failure = {};
  // The SHA-1 of a script, or the name of a function, that often locks all keys of database 0. Usually empty.
  std::string locking_script = {};
  bool operator==(const ServerUsage&) const = default;
};

}  // namespace ringhold
