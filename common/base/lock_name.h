// The names by which transactions across shards lock keys. Keys with the same hash tag have the same name.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "common/base/checksum.h"
#include "common/base/slot.h"

namespace ringhold {

// Names are written to the log, so the hash must not change. Two tags may share a name, which only makes their
// transactions wait for each other.
struct LockName {
  Slot slot;
  std::uint32_t hash = 0;  // The hash of the tag. 0 stands for all keys of the slot.

  auto operator<=>(const LockName&) const = default;
  bool is_whole() const { return hash == 0; }
  // An unsharded database can only be locked as a whole, under the name of its first slot.
  static LockName whole(Slot slot) { return {first_slot_of(unit_of(slot)), 0}; }
  static LockName of(std::string_view key, Slot slot) {
    if (slot.value >= kSlotCount) return whole(slot);
    return {slot, static_cast<std::uint32_t>(checksum(hash_tag(key))) | 1U};
  }
};

// In ascending order, without duplicates.
using LockNames = std::vector<LockName>;

inline LockNames whole_slots(std::span<const Slot> slots) {
  LockNames names(slots.size());
  std::ranges::transform(slots, names.begin(), &LockName::whole);
  return names;
}

inline std::vector<Slot> slots_of(std::span<const LockName> names) {
  std::vector<Slot> slots;
  for (const LockName name : names) {
    if (slots.empty() || slots.back() != name.slot) slots.push_back(name.slot);
  }
  return slots;
}

// Sorts the names, and removes the duplicates.
inline void put_in_order(LockNames& names) {
  if (!std::ranges::is_sorted(names)) std::ranges::sort(names);
  names.erase(std::unique(names.begin(), names.end()), names.end());
}

// Returns true if some key is covered both by `name` and by one of `names`.
inline bool overlap(std::span<const LockName> names, LockName name) {
  const auto first = std::ranges::lower_bound(names, LockName{name.slot, 0});
  if (first == names.end() || first->slot != name.slot) return false;
  return name.is_whole() || first->is_whole() || std::binary_search(first, names.end(), name);
}

inline bool overlap(std::span<const LockName> names, std::span<const LockName> others) {
  if (names.size() < others.size()) std::swap(names, others);
  return std::ranges::any_of(others, [names](LockName name) { return overlap(names, name); });
}

}  // namespace ringhold
