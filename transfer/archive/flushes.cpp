#include "transfer/archive/flushes.h"

#include <algorithm>
#include <cstdlib>
#include <map>

#include "transfer/base/limits.h"

namespace ringhold::transfer {

bool are_close(const Flush& one, const Flush& other) {
  return std::chrono::milliseconds(std::abs(one.time - other.time)) <= limits::kSameFlushTime;
}

bool are_one_flush(const Flush& one, const Flush& other) {
  return one.databases == other.databases && are_close(one, other);
}

// The grouping starts from the newest entry, so that the newest flush, which `before-flush` undoes, is never
// split in two.
std::vector<Flush> join_flushes(const std::vector<Flush>& entries) {
  struct Open {
    Flush last_entry;
    std::size_t place = 0;  // The index in `flushes`.
  };
  std::map<std::uint64_t, Open> by_databases;
  std::vector<Flush> flushes;
  for (auto entry = entries.rbegin(); entry != entries.rend(); ++entry) {
    const auto [open, is_new] = by_databases.try_emplace(entry->databases.bits());
    if (is_new || !are_one_flush(open->second.last_entry, *entry)) {
      open->second = {*entry, flushes.size()};
      flushes.emplace_back();
    }
    flushes[open->second.place] = *entry;
  }
  std::stable_sort(flushes.begin(), flushes.end(),
                   [](const Flush& a, const Flush& b) { return a.time < b.time; });
  return flushes;
}

}  // namespace ringhold::transfer
