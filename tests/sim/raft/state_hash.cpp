#include "tests/sim/raft/state_hash.h"

#include <xxhash.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <string_view>
#include <vector>

#include "dataserver/backup/value_items.h"

namespace ringhold::sim {

namespace {

std::uint64_t hash(std::string_view bytes, std::uint64_t seed) {
  return XXH3_64bits_withSeed(bytes.data(), bytes.size(), seed);
}

}  // namespace

// The layouts are in dataserver/backup/stream_items.h.
std::string without_times(std::string_view item) {
  const int numbers_before_time = item.front() == 'c' || item.front() == 'a' ? 1
                                  : item.front() == 'p'                      ? 3
                                                                             : 0;
  if (numbers_before_time == 0) return std::string(item);
  std::size_t at = 1;
  const auto skip_varint = [&] {
    while ((static_cast<unsigned char>(item[at++]) & 0x80U) != 0) {
    }
  };
  for (int i = 0; i < numbers_before_time; ++i) skip_varint();
  std::string kept(item.substr(0, at));
  skip_varint();
  return kept.append(item.substr(at));
}

// Members of sets, and pairs of hashes and sorted sets, come in an order of the layout's: their hashes are
// added up.
std::uint64_t hash_of_entry(const Entry& entry, UnixMs now) {
  const ValueType type = entry.type();
  const bool pairs = type_row(type).has_pairs && type_row(type).is_unordered;
  std::uint64_t items = 0;
  std::uint64_t count = 0;
  std::uint64_t first = 0;
  visit_items(
      entry,
      [&](std::string_view item) {
        if (pairs) {
          first = count++ % 2 == 0 ? hash(item, 1) : (items += hash(item, first));
        } else if (type_row(type).is_unordered) {
          items += hash(item, 1);
        } else if (type == ValueType::kStream && item.starts_with('c')) {
          // Exempt by docs/redis-compatibility.md: "Only the leader knows of the reads that found nothing"
          items = hash(without_times(item), items + 1);
        } else {
          items = hash(item, items + 1);
        }
      },
      now);
  const std::array<std::uint64_t, 4> all = {hash(entry.key(), 0), static_cast<std::uint64_t>(type),
                                            static_cast<std::uint64_t>(entry.deadline()), items};
  return XXH3_64bits(all.data(), sizeof all);
}

std::uint64_t hash_of_state(const Store& store, UnixMs log_time) {
  std::uint64_t sum = hash({}, static_cast<std::uint64_t>(log_time));
  visit_keys(store, log_time, [&](Database database, const Entry& entry) {
    // An odd factor: the same key in another database is something else.
    sum += (2U * database.number + 1U) * hash_of_entry(entry, log_time);
  });
  return sum;
}

void visit_keys(const Store& store, UnixMs now, const std::function<void(Database, const Entry&)>& visit) {
  const std::uint32_t slots = store.slots_in_use();
  for (std::uint32_t number = 0; number < slots; ++number) {
    const Slot slot{static_cast<std::uint16_t>(number)};
    if (store.slot_size(slot) == 0) continue;
    const auto visit_unless_due = [&](const Entry& entry) {
      if (!entry.is_due(now)) visit(database_of(slot), entry);
    };
    store.scan({number, 0}, store.slot_size(slot), visit_unless_due, number + 1);
  }
}

KeyHashes hashes_of_keys(const Store& store, UnixMs log_time) {
  KeyHashes hashes;
  visit_keys(store, log_time, [&](Database database, const Entry& entry) {
    hashes[{database, std::string(entry.key())}] = hash_of_entry(entry, log_time);
  });
  return hashes;
}

std::string name_differing_key(const KeyHashes& a, const KeyHashes& b) {
  std::vector<std::pair<NamedKey, std::uint64_t>> others;
  std::set_symmetric_difference(a.begin(), a.end(), b.begin(), b.end(), std::back_inserter(others));
  return others.empty() ? "keys" : "keys, such as " + others.front().first.name;
}

}  // namespace ringhold::sim
