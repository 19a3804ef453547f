#include "common/cli/memory_budget.h"

#include <doctest/doctest.h>

namespace ringhold {
namespace {

TEST_CASE("memory budget: the parts fit into the limit, and none is empty") {
  using limits::kMiB;
  for (std::uint64_t limit = 8 * kMiB; limit < kMiB * kMiB; limit += limit / 3) {
    for (const ServerKind kind : {ServerKind::kCache, ServerKind::kDurable}) {
      const MemoryBudget budget = memory_budget(kind, limit);
      CHECK((budget.keys_bytes > 0 && budget.buffer_bytes > 0 && budget.script_bytes > 0));
      CHECK(budget.keys_bytes + budget.buffer_bytes + budget.script_bytes <= limit - limit / 8);
      // The manual's rule.
      const std::uint64_t fixed = (kind == ServerKind::kDurable ? 128 : 16) * kMiB;
      const std::uint64_t needed =
          budget.keys_bytes * 6 / 5 + 3 * budget.buffer_bytes + budget.script_bytes + fixed;
      CHECK((limit < 256 * kMiB || needed <= limit));
    }
  }
  CHECK(memory_budget(ServerKind::kDurable, 1024 * kMiB).keys_bytes == 512 * kMiB);
  CHECK(memory_budget(ServerKind::kProxy, 1024 * kMiB).buffer_bytes == 256 * kMiB);
  CHECK(memory_budget(ServerKind::kDurable, 0).keys_bytes == 0);
}

}  // namespace
}  // namespace ringhold
