// The parts of Store that list or pick keys.
#include "dataserver/store/keyspace/random_sequence.h"
#include "dataserver/store/store.h"

namespace ringhold {

std::vector<std::string_view> Store::keys_in_slot(Slot slot, std::size_t count_max) const {
  const EntryTable& table = slots_[slot.value].table;
  std::vector<std::string_view> keys;
  for (auto* bucket = table.first(); bucket != nullptr && keys.size() < count_max;
       bucket = table.next(bucket)) {
    keys.push_back(EntryTable::entry_of(*bucket)->key());
  }
  return keys;
}

// The key that has `index` keys before it in slot and hash order. Precondition: there are more.
std::pair<HashedKey, Place> Store::key_at(std::uint64_t index) const {
  const std::uint32_t slot =
      occupied_.locate(database_, index, [this](std::uint32_t one) { return slots_[one].table.count(); });
  auto* bucket = slots_[slot].table.nth(index);
  Entry* entry = EntryTable::entry_of(*bucket);
  const HashedKey key{entry->key(), Slot{static_cast<std::uint16_t>(slot)},
                      EntryTable::order_of(*bucket, seed_of(slot))};
  return {key, {entry, bucket}};
}

const Entry* Store::random_entry(std::uint64_t seed, UnixMs now) {
  // A pick that turns out to be due is removed. Where that goes on and on, nearly all keys are due.
  constexpr int kPicksMax = 64;
  RandomSequence random(seed);
  std::uint64_t keys = figures(database_).keys;
  for (int picks = 0; picks < kPicksMax && keys > 0; ++picks) {
    const auto [key, place] = key_at(random.below(keys));
    if (!is_due(*place.entry, database_, now)) return place.entry;
    if (place.entry->ends_at() > due_by(kept_after_) || is_kept(key.slot)) continue;
    erase_due(key, place);
    --keys;
    ++stats_.expired;
  }
  const Entry* found = nullptr;
  const std::uint32_t end = end_slot(database_);
  for (ScanPosition position{first_slot(database_), 0}; found == nullptr && position.slot < end;) {
    position = scan(
        position, 1,
        [&](const Entry& entry) {
          if (!is_due(entry, database_, now)) found = &entry;
        },
        end);
  }
  return found;
}

}  // namespace ringhold
