#include "dataserver/store/types/stream/stream_references.h"

#include <algorithm>
#include <span>
#include <vector>

#include "dataserver/store/types/stream/items_among.h"

namespace ringhold::streams {

namespace {

// Entries are examined in groups of this size, so that removing millions of them takes little memory.
constexpr std::size_t kIdsAtOnce = 4096;

// Returns the IDs in `ids` that occur in `items`. `ids` must be sorted in ascending order.
std::vector<StreamId> ids_among(const ItemsById& items, std::span<const StreamId> ids) {
  std::vector<StreamId> found;
  visit_items_among(items, ids,
                    [&](std::size_t /*index*/, const ItemById& item) { found.push_back(item.id); });
  return found;
}

void remove_from_group(Stream& stream, StreamGroup& group, const std::vector<StreamId>& ids) {
  if (ids.empty()) return;
  stream.edit([&](CountedHeap& heap, StreamValue&) {
    for (const StreamId& id : ids) group.remove_pending(heap, id);
  });
}

StreamId last_read_by_all(const StreamValue& stream) {
  StreamId last = kLastStreamId;
  for (const auto& [name, group] : stream.groups()) last = std::min(last, group->last);
  return last;
}

// Returns the number of entries that precede the first pending entry of any group.
std::size_t count_before_pending(const StreamValue& stream) {
  std::size_t count = stream.size();
  for (const auto& [name, group] : stream.groups()) {
    const ItemsById& pending = group->pending();
    const std::size_t at = pending.count_before(stream.first_id());
    if (at < pending.size()) count = std::min(count, stream.entries().count_before(pending.at(at).id));
  }
  return count;
}

// Appends the IDs in `ids` that are not pending in any group. `ids` must be sorted in ascending order.
void add_not_pending(const StreamValue& stream, const std::vector<StreamId>& ids,
                     std::vector<StreamId>& out) {
  std::vector<bool> is_pending(ids.size());
  std::size_t left = ids.size();
  for (const auto& [name, group] : stream.groups()) {
    visit_items_among(group->pending(), ids, [&](std::size_t index, const ItemById& /*item*/) {
      if (!is_pending[index]) --left;
      is_pending[index] = true;
    });
    if (left == 0) return;
  }
  for (std::size_t index = 0; index < ids.size(); ++index) {
    if (!is_pending[index]) out.push_back(ids[index]);
  }
}

// Each round examines as many entries as all earlier rounds together, so few rounds are needed. The IDs must
// be checked one by one. Comparing counts is not enough, because deleted entries may still be pending.
std::size_t remove_unneeded(Stream& stream, const CutRange& range) {
  std::size_t removed = 0;
  for (std::size_t seen = 0; seen < range.among_first && removed < range.count_max;) {
    const std::size_t count =
        std::min({std::max(seen, range.count_max), kIdsAtOnce, range.among_first - seen});
    std::vector<StreamId> found;
    add_not_pending(stream.value(), ids_of(stream.value().entries(), seen - removed, count), found);
    found.resize(std::min(found.size(), range.count_max - removed));
    seen += count;
    removed += found.size();
    if (found.empty()) continue;
    stream.edit([&found](CountedHeap& heap, StreamValue& changed) {
      for (const StreamId& id : found) changed.remove(heap, id);
    });
  }
  return removed;
}

}  // namespace

IdSet still_needed(const StreamValue& stream, const IdSet& ids) {
  IdSet needed(ids.upper_bound(last_read_by_all(stream)), ids.end());
  const std::vector<StreamId> sorted(ids.begin(), ids.end());
  for (const auto& [name, group] : stream.groups()) {
    for (const StreamId& id : ids_among(group->pending(), sorted)) needed.insert(id);
  }
  return needed;
}

void forget_pending(Stream& stream, const IdSet& ids) {
  const std::vector<StreamId> sorted(ids.begin(), ids.end());
  for (const auto& [name, group] : stream.value().groups())
    remove_from_group(stream, *group, ids_among(group->pending(), sorted));
}

void forget_first_pending(Stream& stream, std::size_t count) {
  if (count == 0) return;
  const StreamValue& value = stream.value();
  const StreamId last = value.entries().at(count - 1).id;
  for (const auto& [name, group] : value.groups()) {
    const ItemsById& pending = group->pending();
    std::size_t at = pending.count_before(value.first_id());
    for (std::size_t left = pending.count_through(last) - at; left > 0;) {
      const std::vector<StreamId> ids = ids_of(pending, at, std::min(left, kIdsAtOnce));
      // IDs whose entries were deleted earlier stay pending.
      const std::vector<StreamId> found = ids_among(value.entries(), ids);
      remove_from_group(stream, *group, found);
      left -= ids.size();
      at += ids.size() - found.size();
    }
  }
}

IdSet remove_entries(Stream& stream, IdSet ids) {
  std::erase_if(ids, [&stream](const StreamId& id) { return !stream.value().entries().find(id); });
  if (ids.empty()) return ids;
  stream.edit([&ids](CountedHeap& heap, StreamValue& value) {
    for (const StreamId& id : ids) value.remove(heap, id);
    value.marks.max_deleted = std::max(value.marks.max_deleted, *ids.rbegin());
  });
  return ids;
}

std::size_t cut_unneeded(Stream& stream, const CutRange& range) {
  if (range.count_max == 0) return 0;
  const StreamValue& value = stream.value();
  const std::size_t read =
      std::min(range.among_first, value.entries().count_through(last_read_by_all(value)));
  const std::size_t front = std::min({read, range.count_max, count_before_pending(value)});
  if (front > 0) stream.cut(front);
  return front + remove_unneeded(stream, {.among_first = read - front, .count_max = range.count_max - front});
}

}  // namespace ringhold::streams
