// Divides the memory that a server may use among keys, buffers and scripts. The result provides the
// defaults for flags that were not given. The shares follow the rule in docs/operations.md, "What to plan
// for".
#pragma once

#include <cstdint>

#include "common/base/limits.h"

namespace ringhold {

struct MemoryBudget {
  std::uint64_t keys_bytes = 0;  // 0 means no limit.
  std::uint64_t buffer_bytes = limits::kBufferBytesTotal;
  std::uint64_t script_bytes = limits::script_memory_bytes_max;
};

enum class ServerKind : std::uint8_t { kProxy, kCache, kDurable };

// Divides the memory for this kind of server. A `limit_bytes` of 0 means that there is no limit.
MemoryBudget memory_budget(ServerKind kind, std::uint64_t limit_bytes);

}  // namespace ringhold
