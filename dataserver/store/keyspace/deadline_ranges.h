// DeadlineRanges divides the hash order of each large slot into equal ranges of about a dozen keys, and keeps
// a lower bound of the expiry times in each range. The expiry sweep examines only ranges whose bound has
// passed.
//
// A slot is divided when it is swept. A slot that is small or has not been swept yet is a single
// range, whose bound the Store keeps. The bounds take about a byte per key. They never affect the result of a
// command, and are not counted as memory of the keys.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "common/base/ids.h"
#include "dataserver/store/keyspace/entry.h"

namespace ringhold {

class DeadlineRanges {
 public:
  // Must be called before a slot is swept. If its number of keys has changed considerably, the slot is
  // divided again, and all its ranges get the bound `earliest`.
  void fit(Slot slot, std::size_t keys, UnixMs earliest);
  void forget(Slot slot) {
    if (is_divided(slot)) bounds_by_slot_[slot.value] = std::vector<UnixMs>();
  }
  // Records that the key at `order`, or one of its fields, now expires at `deadline`.
  void lower(Slot slot, HashOrder order, UnixMs deadline) {
    if (!is_divided(slot)) return;
    UnixMs& bound = bounds_by_slot_[slot.value][index_of(slot, order.tag())];
    bound = std::min(bound, deadline);
  }
  // Sets the bound of the range that contains `order`, after that range has been swept.
  void set(Slot slot, HashOrder order, UnixMs bound) {
    if (is_divided(slot)) bounds_by_slot_[slot.value][index_of(slot, order.tag())] = bound;
  }

  // Returns the first hash tag (the high bits of a key's hash, see TagTable) after the range that contains
  // `order`.
  std::uint64_t end_tag(Slot slot, HashOrder order) const;
  // Returns the start of the first range at or after `tag` whose bound has passed. `tag` must be on a
  // boundary between ranges. Returns nullopt if the slot is not divided.
  std::optional<HashOrder> next_due(Slot slot, std::uint64_t tag, UnixMs now) const;
  // Returns the lowest bound in the slot, or nullopt if the slot is not divided.
  std::optional<UnixMs> earliest(Slot slot) const;

 private:
  static constexpr std::uint64_t kTags = std::uint64_t{1} << TagTable::kTagBits;

  bool is_divided(Slot slot) const {
    return slot.value < bounds_by_slot_.size() && !bounds_by_slot_[slot.value].empty();
  }
  std::size_t index_of(Slot slot, std::uint64_t tag) const {
    return tag * bounds_by_slot_[slot.value].size() / kTags;
  }
  std::uint64_t first_tag(Slot slot, std::size_t index) const {
    return index * kTags / bounds_by_slot_[slot.value].size();
  }

  // For each slot, the lower bound of the expiry times in each of its ranges. The number of ranges is 0 or a
  // power of two.
  std::vector<std::vector<UnixMs>> bounds_by_slot_;
};

}  // namespace ringhold
