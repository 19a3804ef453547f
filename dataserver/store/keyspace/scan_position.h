// Where a scan stands: a slot and a place in its hash order, which growth, moves and restarts do not change.
//
// As a cursor it is one number, slot << 39 | hash, below 2^53, so that JavaScript clients read it exactly;
// the slot is counted within its database. 0 is the start, and as an answer the end. All keys of a slot come
// after all keys of the slot before, so a caller that merges the scans of several shards continues from the
// smallest cursor that is not 0, and drops the keys of slots beyond it.
#pragma once

#include <cstdint>

#include "common/base/slot.h"
#include "dataserver/store/keyspace/entry.h"

namespace ringhold {

struct ScanPosition {
  static constexpr unsigned kHashBits = 39;
  static constexpr std::uint64_t kHashMax = (std::uint64_t{1} << kHashBits) - 1;

  std::uint32_t slot = 0;  // kAllSlots: past the end
  std::uint64_t hash = 0;  // the top kHashBits of the first key's HashOrder

  static ScanPosition start_of(Slot slot) { return {slot.value, 0}; }
  static ScanPosition of(std::uint32_t slot, HashOrder order) {
    return {slot, order.value >> (HashOrder::kBits - kHashBits)};
  }
  // Any number makes a position; one that no scan ever gave is past the end.
  static ScanPosition from_cursor(std::uint64_t cursor, Database database = {}) {
    const std::uint64_t slot = first_slot(database) + (cursor >> kHashBits);
    if (slot >= end_slot(database)) return {kAllSlots, 0};
    return {static_cast<std::uint32_t>(slot), cursor & kHashMax};
  }

  bool at_end() const { return slot >= kAllSlots; }
  // 0: the database ends before it.
  std::uint64_t cursor(Database database = {}) const {
    return slot >= end_slot(database) ? 0 : std::uint64_t{slot - first_slot(database)} << kHashBits | hash;
  }
  HashOrder order() const { return {hash << (HashOrder::kBits - kHashBits)}; }

  auto operator<=>(const ScanPosition&) const = default;
};

}  // namespace ringhold
