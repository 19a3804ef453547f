// How a server divides the memory that its cgroup allows, where its flags do not say. The parts add up to
// less than the whole: the rest is for the allocator, for snapshots and backups, and for links to other
// servers.
#pragma once

#include <cstdint>

#include "common/base/limits.h"

namespace ringhold {

struct MemoryBudget {
  std::uint64_t keys_bytes = 0;  // 0: no limit
  std::uint64_t buffer_bytes = limits::kBufferBytesTotal;
  std::uint64_t script_bytes = limits::kScriptMemoryBytesMax;
};

enum class ServerKind : std::uint8_t { kProxy, kCache, kDurable };

// `limit_bytes` 0: there is no limit.
MemoryBudget memory_budget(ServerKind kind, std::uint64_t limit_bytes);

}  // namespace ringhold
