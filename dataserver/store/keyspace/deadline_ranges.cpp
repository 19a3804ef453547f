#include "dataserver/store/keyspace/deadline_ranges.h"

#include <bit>

namespace ringhold {

void DeadlineRanges::fit(Slot slot, std::size_t keys, UnixMs earliest) {
  constexpr std::size_t kSlotKeysMin = 64;
  constexpr std::size_t kRangeKeysMin = 8;
  if (keys < kSlotKeysMin) return forget(slot);
  if (slot.value >= bounds_by_slot_.size()) bounds_by_slot_.resize(slot.value + std::size_t{1});
  std::vector<UnixMs>& bounds = bounds_by_slot_[slot.value];
  const auto wanted = std::min<std::size_t>(std::bit_floor(keys / kRangeKeysMin), kTags);
  if (bounds.size() < wanted || bounds.size() > 2 * wanted) bounds = std::vector<UnixMs>(wanted, earliest);
}

std::uint64_t DeadlineRanges::end_tag(Slot slot, HashOrder order) const {
  return is_divided(slot) ? first_tag(slot, index_of(slot, order.tag()) + 1) : kTags;
}

std::optional<HashOrder> DeadlineRanges::next_due(Slot slot, std::uint64_t tag, UnixMs now) const {
  if (!is_divided(slot)) return std::nullopt;
  const std::vector<UnixMs>& bounds = bounds_by_slot_[slot.value];
  for (std::size_t index = index_of(slot, tag); index < bounds.size(); ++index) {
    if (bounds[index] <= now) return HashOrder{first_tag(slot, index) << HashOrder::kRestBits};
  }
  return std::nullopt;
}

std::optional<UnixMs> DeadlineRanges::earliest(Slot slot) const {
  if (!is_divided(slot)) return std::nullopt;
  return *std::min_element(bounds_by_slot_[slot.value].begin(), bounds_by_slot_[slot.value].end());
}

}  // namespace ringhold
