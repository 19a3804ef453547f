// How a server divides the memory that its cgroup allows, where its flags do not say. The parts follow from
// the rule in docs/operations.md, "What to plan for".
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
