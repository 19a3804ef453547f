// OccupiedSlots: which slots of a store have keys, and how many keys lie before a slot. Without it, SCAN and
// RANDOMKEY would look at 16,384 tables to find a few keys. Eviction draws its samples by these counts.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <numeric>

#include "common/base/database.h"
#include "common/base/slot.h"

namespace ringhold {

class OccupiedSlots {
 public:
  void add(Slot slot, std::uint64_t keys) {
    Group& group = groups_[slot.value / kGroupSlots];
    if (keys > 0) group.occupied |= bit_of(slot);
    group.keys += keys;
    blocks_[slot.value / kBlockSlots] += keys;
  }
  void remove(Slot slot, std::uint64_t keys, bool is_empty_now) {
    Group& group = groups_[slot.value / kGroupSlots];
    if (is_empty_now) group.occupied &= ~bit_of(slot);
    group.keys -= keys;
    blocks_[slot.value / kBlockSlots] -= keys;
  }

  // The first slot with keys from `slot` on, or `end` if there is none before it. Precondition: end <=
  // kAllSlots.
  std::uint32_t next(std::uint32_t slot, std::uint32_t end) const {
    while (slot < end) {
      const std::uint64_t ahead = groups_[slot / kGroupSlots].occupied >> (slot % kGroupSlots);
      if (ahead != 0) return std::min(end, slot + static_cast<std::uint32_t>(std::countr_zero(ahead)));
      slot = (slot | (blocks_[slot / kBlockSlots] == 0 ? kBlockSlots - 1 : kGroupSlots - 1)) + 1;
    }
    return end;
  }

  // The slot of the database's key number `index`, which becomes the key's number in that slot.
  // `keys_in(slot)` counts a slot's keys. Precondition: the database has more than `index` keys.
  template <typename KeysIn>
  std::uint32_t locate(Database database, std::uint64_t& index, KeysIn&& keys_in) const {
    std::uint32_t slot = first_slot(database);
    for (; index >= blocks_[slot / kBlockSlots]; slot += kBlockSlots) index -= blocks_[slot / kBlockSlots];
    for (; index >= groups_[slot / kGroupSlots].keys; slot += kGroupSlots)
      index -= groups_[slot / kGroupSlots].keys;
    for (std::uint64_t left = groups_[slot / kGroupSlots].occupied;; left &= left - 1) {
      const std::uint32_t one = slot + static_cast<std::uint32_t>(std::countr_zero(left));
      if (index < keys_in(one)) return one;
      index -= keys_in(one);
    }
  }
  // The same among the keys of several databases, which are numbered one database after the other.
  template <typename KeysIn>
  std::uint32_t locate(DatabaseSet databases, std::uint64_t& index, KeysIn&& keys_in) const {
    for (std::uint64_t left = databases.bits();; left &= left - 1) {
      const Database database{static_cast<std::uint8_t>(std::countr_zero(left))};
      const std::uint64_t keys = keys_of(database);
      if (index < keys) return locate(database, index, keys_in);
      index -= keys;
    }
  }

 private:
  static constexpr std::uint32_t kGroupSlots = 64;
  static constexpr std::uint32_t kBlockSlots = kSlotsOfDatabase;  // so that each database begins with a block
  struct Group {
    std::uint64_t occupied = 0;  // a bit for each slot
    std::uint64_t keys = 0;
  };
  static std::uint64_t bit_of(Slot slot) { return std::uint64_t{1} << (slot.value % kGroupSlots); }
  std::uint64_t keys_of(Database database) const {
    if (database.is_whole()) return blocks_[first_slot(database) / kBlockSlots];
    return std::accumulate(blocks_.begin(), blocks_.begin() + kSlotCount / kBlockSlots, std::uint64_t{0});
  }

  std::array<Group, kAllSlots / kGroupSlots> groups_{};
  std::array<std::uint64_t, kAllSlots / kBlockSlots> blocks_{};  // their numbers of keys
};

}  // namespace ringhold
