#include "dataserver/store/stream_references.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "dataserver/store/items_among.h"

namespace ringhold::streams {

namespace {

using PendingIds = std::vector<std::pair<StreamGroup*, StreamId>>;

PendingIds pending_among(const StreamValue& stream, const IdSet& ids) {
  const std::vector<StreamId> sorted(ids.begin(), ids.end());
  PendingIds found;
  for (const auto& named : stream.groups()) {
    StreamGroup* group = named.second.get();
    visit_items_among(group->pending(), sorted, [&](std::size_t /*index*/, const ItemById& item) {
      found.emplace_back(group, item.id);
    });
  }
  return found;
}

void remove_from_groups(Stream& stream, const PendingIds& pending) {
  if (pending.empty()) return;
  stream.edit([&pending](CountedHeap& heap, StreamValue&) {
    for (const auto& [group, id] : pending) group->remove_pending(heap, id);
  });
}

StreamId last_read_by_all(const StreamValue& stream) {
  StreamId last = kLastStreamId;
  for (const auto& [name, group] : stream.groups()) last = std::min(last, group->last);
  return last;
}

// The number of entries at the front that come before everything pending.
std::size_t count_before_pending(const StreamValue& stream) {
  std::size_t count = stream.size();
  for (const auto& [name, group] : stream.groups()) {
    const ItemsById& pending = group->pending();
    const std::size_t at = pending.count_before(stream.first_id());
    if (at < pending.size()) count = std::min(count, stream.entries().count_before(pending.at(at).id));
  }
  return count;
}

// Appends those of the ascending `ids` that no group has pending.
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

// Each round looks at as many entries as all rounds before it, so there are few. Counts cannot show that a
// range of entries is pending, because deleted entries may be pending in between.
std::vector<StreamId> first_unneeded(const StreamValue& stream, const CutRange& range) {
  constexpr std::size_t kRoundIdsMax = 65'536;
  std::vector<StreamId> found;
  for (std::size_t at = 0; at < range.among_first && found.size() < range.count_max;) {
    const std::size_t count = std::min({std::max(at, range.count_max), kRoundIdsMax, range.among_first - at});
    add_not_pending(stream, ids_of(stream.entries(), at, count), found);
    at += count;
  }
  found.resize(std::min(found.size(), range.count_max));
  return found;
}

}  // namespace

IdSet still_needed(const StreamValue& stream, const IdSet& ids) {
  IdSet needed(ids.upper_bound(last_read_by_all(stream)), ids.end());
  for (const auto& [group, id] : pending_among(stream, ids)) needed.insert(id);
  return needed;
}

void forget_pending(Stream& stream, const IdSet& ids) {
  remove_from_groups(stream, pending_among(stream.value(), ids));
}

void forget_first_pending(Stream& stream, std::size_t count) {
  if (count == 0) return;
  const StreamValue& value = stream.value();
  const StreamId last = value.entries().at(count - 1).id;
  PendingIds found;
  std::vector<StreamId> ids;
  for (const auto& named : value.groups()) {
    const ItemsById& pending = named.second->pending();
    ids.clear();
    pending.walk(pending.count_before(value.first_id()), ListEnd::kBack, [&](const ItemById& item) {
      if (item.id > last) return false;
      ids.push_back(item.id);
      return true;
    });
    visit_items_among(value.entries(), ids, [&](std::size_t /*index*/, const ItemById& entry) {
      found.emplace_back(named.second.get(), entry.id);
    });
  }
  remove_from_groups(stream, found);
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
  const std::vector<StreamId> others =
      first_unneeded(value, {.among_first = read - front, .count_max = range.count_max - front});
  if (others.empty()) return front;
  stream.edit([&others](CountedHeap& heap, StreamValue& changed) {
    for (const StreamId& id : others) changed.remove(heap, id);
  });
  return front + others.size();
}

}  // namespace ringhold::streams
