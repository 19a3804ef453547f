#include "dataserver/store/stream_references.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace ringhold::streams {

namespace {

using PendingIds = std::vector<std::pair<StreamGroup*, StreamId>>;

PendingIds pending_among(const StreamValue& stream, const IdSet& ids) {
  PendingIds found;
  for (const auto& named : stream.groups()) {
    StreamGroup* group = named.second.get();
    if (group->pending().size() < ids.size()) {
      group->pending().walk(0, ListEnd::kBack, [&](const ItemById& item) {
        if (ids.contains(item.id)) found.emplace_back(group, item.id);
        return true;
      });
      continue;
    }
    for (const StreamId& id : ids) {
      if (group->pending().find(id)) found.emplace_back(group, id);
    }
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

// Each round looks at as many entries as all rounds before it, so there are few.
std::vector<StreamId> first_unneeded(const StreamValue& stream, const CutRange& range) {
  std::vector<StreamId> found;
  for (std::size_t at = 0; at < range.among_first && found.size() < range.count_max;) {
    const std::size_t count = std::min(std::max(at, range.count_max), range.among_first - at);
    IdSet ids;
    stream.entries().walk(at, ListEnd::kBack, count, [&ids](const ItemById& entry) {
      ids.insert(ids.end(), entry.id);
      return true;
    });
    for (const auto& [group, id] : pending_among(stream, ids)) ids.erase(id);
    found.insert(found.end(), ids.begin(), ids.end());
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
  for (const auto& named : value.groups()) {
    const ItemsById& pending = named.second->pending();
    pending.walk(pending.count_before(value.first_id()), ListEnd::kBack, [&](const ItemById& item) {
      if (item.id > last) return false;
      if (value.entries().find(item.id)) found.emplace_back(named.second.get(), item.id);
      return true;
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
