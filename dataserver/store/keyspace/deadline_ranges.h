// DeadlineRanges: cuts the hash order of each large slot into equal ranges of about a dozen keys, and keeps a
// lower bound of the deadlines in each. The expiry sweep looks only at ranges whose bound has passed.
//
// A slot is cut when it is swept; until then, and if it is small, it is one range whose bound is the store's.
// The bounds take about a byte per key. They decide no result, and do not count as memory of the keys.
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
  // Call it before a sweep. Cuts the slot anew if its number of keys has changed much; all ranges then get
  // the bound `earliest`.
  void fit(Slot slot, std::size_t keys, UnixMs earliest);
  void forget(Slot slot) {
    if (is_cut(slot)) slots_[slot.value] = std::vector<UnixMs>();
  }
  // The key at `order`, or one of its fields, gets this deadline.
  void lower(Slot slot, HashOrder order, UnixMs deadline) {
    if (!is_cut(slot)) return;
    UnixMs& bound = slots_[slot.value][index_of(slot, order.tag())];
    bound = std::min(bound, deadline);
  }
  // The range of `order` has been swept.
  void set(Slot slot, HashOrder order, UnixMs bound) {
    if (is_cut(slot)) slots_[slot.value][index_of(slot, order.tag())] = bound;
  }

  // The first tag after the range of `order`.
  std::uint64_t end_tag(Slot slot, HashOrder order) const;
  // The start of the first due range from `tag` on, which begins or ends a range. Nullopt if the slot is not
  // cut.
  std::optional<HashOrder> next_due(Slot slot, std::uint64_t tag, UnixMs now) const;
  // The lowest bound. Nullopt if the slot is not cut.
  std::optional<UnixMs> earliest(Slot slot) const;

 private:
  static constexpr std::uint64_t kTags = std::uint64_t{1} << TagTable::kTagBits;

  bool is_cut(Slot slot) const { return slot.value < slots_.size() && !slots_[slot.value].empty(); }
  std::size_t index_of(Slot slot, std::uint64_t tag) const { return tag * slots_[slot.value].size() / kTags; }
  std::uint64_t first_tag(Slot slot, std::size_t index) const {
    return index * kTags / slots_[slot.value].size();
  }

  std::vector<std::vector<UnixMs>> slots_;  // the number of a slot's bounds is 0 or a power of two
};

}  // namespace ringhold
