// Looks up many IDs in an ItemsById at once.
//
// A single search scans a chunk, which costs as much as walking over dozens of items. So the look-up walks
// from one ID to the next, and searches only to jump over a long gap. The work is proportional to the smaller
// of the two collections. Where the IDs are dense, it takes one step for each item.
#pragma once

#include <algorithm>
#include <cstddef>
#include <span>
#include <vector>

#include "dataserver/store/types/stream/items_by_id.h"

namespace ringhold {

// Returns the IDs of at most `count` items, starting at index `from`.
inline std::vector<StreamId> ids_of(const ItemsById& items, std::size_t from, std::size_t count) {
  std::vector<StreamId> ids;
  ids.reserve(std::min(count, items.size()));
  items.walk(from, ListEnd::kBack, count, [&ids](const ItemById& item) {
    ids.push_back(item.id);
    return true;
  });
  return ids;
}

// Calls `visit(index, item)`, in order, for each ID that occurs in `items`. `index` is the ID's position in
// `ids`, which must be sorted in ascending order.
template <typename Visit>
void visit_items_among(const ItemsById& items, std::span<const StreamId> ids, Visit&& visit) {
  constexpr int kMissesMax = 64;
  auto wanted = ids.begin();
  for (bool is_in_gap = true; is_in_gap && wanted != ids.end();) {
    is_in_gap = false;
    int misses = 0;
    items.walk(items.count_before(*wanted), ListEnd::kBack, [&](const ItemById& item) {
      if (*wanted < item.id) wanted = std::lower_bound(wanted, ids.end(), item.id);
      if (wanted == ids.end()) return false;
      if (*wanted != item.id) {
        is_in_gap = ++misses == kMissesMax;
        return !is_in_gap;
      }
      misses = 0;
      visit(static_cast<std::size_t>(wanted - ids.begin()), item);
      return ++wanted != ids.end();
    });
  }
}

}  // namespace ringhold
