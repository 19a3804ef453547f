#include "tests/sim/raft/state_hash.h"

#include <xxhash.h>

#include <array>
#include <string_view>

#include "dataserver/backup/value_items.h"

namespace ringhold::sim {

namespace {

std::uint64_t hash(std::string_view bytes, std::uint64_t seed) {
  return XXH3_64bits_withSeed(bytes.data(), bytes.size(), seed);
}

}  // namespace

// Members of sets, and pairs of hashes and sorted sets, come in an order of the layout's: their hashes are
// added up.
std::uint64_t hash_of_entry(const Entry& entry) {
  const ValueType type = entry.type();
  const bool pairs = type_row(type).has_pairs && type_row(type).is_unordered;
  std::uint64_t items = 0;
  std::uint64_t count = 0;
  std::uint64_t first = 0;
  visit_items(entry, [&](std::string_view item) {
    if (pairs) {
      first = count++ % 2 == 0 ? hash(item, 1) : (items += hash(item, first));
    } else if (type_row(type).is_unordered) {
      items += hash(item, 1);
    } else {
      items = hash(item, items + 1);
    }
  });
  const std::array<std::uint64_t, 4> all = {hash(entry.key(), 0), static_cast<std::uint64_t>(type),
                                            static_cast<std::uint64_t>(entry.deadline()), items};
  return XXH3_64bits(all.data(), sizeof all);
}

std::uint64_t hash_of_state(const Store& store, UnixMs log_time) {
  std::uint64_t sum = hash({}, static_cast<std::uint64_t>(log_time));
  const std::uint32_t slots = store.has_whole_databases() ? kAllSlots : kSlotCount;
  for (std::uint32_t slot = 0; slot < slots; ++slot) {
    const std::uint32_t size = store.slot_size(Slot{static_cast<std::uint16_t>(slot)});
    if (size == 0) continue;
    // An odd factor: the same key in another database is something else.
    const std::uint64_t factor = 2U * database_of(Slot{static_cast<std::uint16_t>(slot)}).number + 1U;
    const auto add = [&](const Entry& entry) {
      if (!entry.is_due(log_time)) sum += factor * hash_of_entry(entry);
    };
    store.scan({slot, 0}, size, add, slot + 1);
  }
  return sum;
}

}  // namespace ringhold::sim
