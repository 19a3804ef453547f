// SlotSet: slots and whole databases, by their numbers as units (slot.h).
//
// Every server goes through such sets for each version of the topology, while commands wait. The ring
// scatters a shard's slots, so a branch for each would often be mispredicted: the functions here take 64 at a
// time.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <bitset>
#include <cstdint>

#include "common/base/slot.h"

namespace ringhold {

using SlotSet = std::bitset<kUnitCount>;

// As libstdc++ and libc++ lay it out: the lowest bit of the first word is the first.
using SlotSetWords = std::array<std::uint64_t, (kUnitCount + 63) / 64>;

// The units below `end` for which is_in(std::uint32_t) is true. Precondition: end <= kUnitCount
template <typename IsIn>
SlotSet units_where(std::uint32_t end, IsIn&& is_in) {
  SlotSetWords words{};
  for (std::uint32_t first = 0; first < end; first += 64) {
    std::uint64_t word = 0;
    for (std::uint32_t unit = std::min(first + 64, end); unit > first; --unit)
      word = word << 1U | static_cast<std::uint64_t>(is_in(unit - 1));
    words[first / 64] = word;
  }
  return std::bit_cast<SlotSet>(words);
}

// All that a server without a topology has: it has no tenants.
inline SlotSet shared_units() {
  return ~SlotSet() >> kTenantDatabases;
}

inline SlotSet units_of(DatabaseSet databases) {
  return units_where(kUnitCount, [databases](std::uint32_t unit) {
    return databases.has(database_of(first_slot_of(unit)));
  });
}

// Calls visit(std::uint32_t) for each unit, in ascending order.
template <typename Visit>
void for_each_unit(const SlotSet& units, Visit&& visit) {
  std::uint32_t first = 0;
  for (std::uint64_t word : std::bit_cast<SlotSetWords>(units)) {
    for (; word != 0; word &= word - 1) visit(first + static_cast<std::uint32_t>(std::countr_zero(word)));
    first += 64;
  }
}

}  // namespace ringhold
