// OccupiedSlots records which slots of a store have keys, and how many keys precede each slot. Without it,
// SCAN and RANDOMKEY would examine 16,384 tables to find a few keys. Eviction uses the counts to draw its
// samples.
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

  // Returns the first slot in [slot, end) that has keys, or `end` if there is none. Precondition: `end` is at
  // most kAllSlots.
  std::uint32_t next(std::uint32_t slot, std::uint32_t end) const {
    while (slot < end) {
      const std::uint64_t ahead = groups_[slot / kGroupSlots].occupied >> (slot % kGroupSlots);
      if (ahead != 0) return std::min(end, slot + static_cast<std::uint32_t>(std::countr_zero(ahead)));
      slot = (slot | (blocks_[slot / kBlockSlots] == 0 ? kBlockSlots - 1 : kGroupSlots - 1)) + 1;
    }
    return end;
  }

  // Returns the slot that contains the database's key number `index`, and changes `index` to the key's number
  // within that slot. `keys_in(slot)` must return a slot's number of keys. Precondition: the database has
  // more than `index` keys.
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
  // Like the function above, for the keys of several databases, which are numbered one database after the
  // other.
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
  // The number of slots in a block, which is the coarser level of the counts. With this size, each database
  // begins at a block boundary.
  static constexpr std::uint32_t kBlockSlots = kSlotsOfDatabase;
  struct Group {
    std::uint64_t occupied = 0;  // Has one bit for each slot.
    std::uint64_t keys = 0;
  };
  static std::uint64_t bit_of(Slot slot) { return std::uint64_t{1} << (slot.value % kGroupSlots); }
  std::uint64_t keys_of(Database database) const {
    if (database.is_whole()) return blocks_[first_slot(database) / kBlockSlots];
    return std::accumulate(blocks_.begin(), blocks_.begin() + kSlotCount / kBlockSlots, std::uint64_t{0});
  }

  std::array<Group, kAllSlots / kGroupSlots> groups_{};
  // The number of keys in each block.
  std::array<std::uint64_t, kAllSlots / kBlockSlots> blocks_{};
};

}  // namespace ringhold
