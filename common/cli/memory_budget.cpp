#include "common/cli/memory_budget.h"

#include <algorithm>

namespace ringhold {

MemoryBudget memory_budget(ServerKind kind, std::uint64_t limit_bytes) {
  // A server needs this much memory even without keys. A durable replica needs more, because it holds the end
  // of its log, batches of writes, and replies for retries.
  const std::uint64_t fixed = (kind == ServerKind::kDurable ? 128 : 16) * limits::kMiB;
  MemoryBudget budget;
  if (limit_bytes == 0) return budget;
  const std::uint64_t eighth = std::max<std::uint64_t>(limit_bytes / 8 / limits::kMiB, 1) * limits::kMiB;
  const bool is_proxy = kind == ServerKind::kProxy;
  const std::uint64_t sixteenth = std::max<std::uint64_t>(limit_bytes / 16 / limits::kMiB, 1) * limits::kMiB;
  budget.buffer_bytes = std::min(budget.buffer_bytes, is_proxy ? 2 * eighth : sixteenth);
  budget.script_bytes = std::min(budget.script_bytes, is_proxy ? eighth : sixteenth);
  if (!is_proxy) budget.keys_bytes = std::max(5 * eighth, fixed + eighth) - fixed;
  return budget;
}

}  // namespace ringhold
