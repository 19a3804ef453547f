#include "dataserver/store/types/stream/stream_value.h"

#include <algorithm>
#include <limits>

#include "common/base/old_levels.h"
#include "dataserver/store/types/stream/stream_recorder.h"

namespace ringhold {

// --- the collection ---

std::size_t StreamValue::recount_bytes() const {
  std::size_t bytes = size_class(sizeof(StreamValue)) + entries_.recount_bytes() + schemas_.bytes();
  for (const auto& [name, group] : groups_) bytes += bytes_of(name) + group->recount_bytes();
  for (const auto& [name, group] : removed_) bytes += bytes_of(name) + group->recount_bytes();
  return bytes +
         (producers_ != nullptr ? malloc_class(sizeof(StreamProducers)) + producers_->recount_bytes() : 0);
}

Collection* StreamValue::clone(CountedHeap& heap) const {
  auto* copy = make_counted<StreamValue>(heap, heap);
  copy->change(heap, [&] {
    copy->entries_.destroy(heap);
    copy->entries_ = entries_.clone(heap);
    copy->schemas_ = schemas_;
    heap.enter(schemas_.bytes());
    for (const auto& [name, group] : groups_) {
      heap.enter(bytes_of(name));
      copy->groups_.emplace(name, std::make_unique<StreamGroup>(heap, *group));
    }
    if (producers_ == nullptr) return;
    copy->set_producer_marks(heap, producers_->marks);
    producers_->for_each([&](const ProducedEntry& entry) { copy->add_produced(heap, entry); });
  });
  copy->level_ = level_;
  copy->marks = marks;
  return copy;
}

bool StreamValue::free_some(CountedHeap& heap, std::size_t& steps) {
  const GrowthCount bytes(heap, bytes_);
  if (producers_ != nullptr) {
    if (!producers_->free_some(heap, steps)) return false;
    producers_.reset();
    heap.leave(malloc_class(sizeof(StreamProducers)));
  }
  for (auto& [name, group] : groups_) removed_.emplace_back(name, std::move(group));
  groups_.clear();
  while (!removed_.empty()) {
    const auto& [name, group] = removed_.back();
    if (!group->free_some(heap, steps)) return false;
    heap.leave(bytes_of(name));
    removed_.pop_back();
    if (steps > 0) --steps;
  }
  if (!entries_.free_some(heap, steps)) return false;
  entries_.release(heap);
  heap.leave(std::exchange(schemas_, {}).bytes());
  return true;
}

void StreamValue::free_removed(CountedHeap& heap) {
  for (const auto& [name, group] : removed_) {
    std::size_t steps = std::numeric_limits<std::size_t>::max();
    group->free_some(heap, steps);
    heap.leave(bytes_of(name));
  }
  removed_.clear();
}

void StreamValue::add(CountedHeap& heap, const ItemById& entry) {
  if (recorder_ != nullptr)
    recorder_->add({ValueEdit::kAddEntry, {entry.id.ms, entry.id.number}, {}, entry.rest});
  StreamSchemas::Buffer buffer;
  // Trimmed entries count, or a capped stream would need more memory after a restart than before it.
  const bool is_new = std::max<std::uint64_t>(marks.added, size()) < limits::kStreamPlainEntries;
  entries_.put(heap, {entry.id, is_new ? entry.rest : schemas_.pack(heap, entry, entries_, buffer)});
  // Behind XSETID an ID can come again, and what is claimed must not depend on the layout.
  if (entry.id > last_unindexed_) return;
  for (const auto& [name, group] : groups_) group->drop_idle_index(heap);
  last_unindexed_ = {};
}

bool StreamValue::remove(CountedHeap& heap, const StreamId& id) {
  if (recorder_ != nullptr) recorder_->add({ValueEdit::kRemoveEntry, {id.ms, id.number}});
  nodes_ = {};
  return entries_.remove(heap, id);
}

ChunkedList* StreamValue::cut(CountedHeap& heap, std::size_t count) {
  if (recorder_ != nullptr) recorder_->add({ValueEdit::kCutEntries, {count}});
  nodes_ = {};
  ChunkedList* part = entries_.cut(heap, count);
  if (part != nullptr) bytes_ -= part->bytes();
  return part;
}

std::optional<std::uint64_t> StreamValue::count_up_to(const StreamId& id) const {
  if (marks.added == 0) return 0;
  if (entries_.empty() && id <= marks.last) return marks.added;
  if (id == marks.last) return marks.added;
  if (id > marks.last) return std::nullopt;
  const StreamId first = first_id();
  const bool has_gap = !marks.max_deleted.is_zero() && marks.max_deleted >= first;
  if (has_gap || id > first) return std::nullopt;
  return marks.added - size() + (id == first ? 1 : 0);
}

// --- groups ---

// The node of a map, the name and the object: what it takes is the same everywhere.
std::size_t StreamValue::bytes_of(std::string_view name) {
  constexpr std::size_t kNodeBytes = 48;
  return malloc_class(kNodeBytes + sizeof(Groups::value_type)) + malloc_class(name.size() + 1) +
         malloc_class(sizeof(StreamGroup));
}

StreamGroup* StreamValue::group(std::string_view name) const {
  const auto found = groups_.find(name);
  return found == groups_.end() ? nullptr : found->second.get();
}

StreamGroup* StreamValue::add_group(CountedHeap& heap, std::string_view name) {
  if (groups_.contains(name)) return nullptr;
  heap.enter(bytes_of(name));
  const auto added = groups_.emplace(std::string(name), std::make_unique<StreamGroup>(heap)).first;
  if (recorder_ != nullptr) recorder_->on_group_added(added->first, *added->second);
  return added->second.get();
}

bool StreamValue::remove_group(CountedHeap& heap, std::string_view name) {
  const auto found = groups_.find(name);
  if (found == groups_.end()) return false;
  if (recorder_ != nullptr) recorder_->on_group_removed(*found->second);
  removed_.emplace_back(found->first, std::move(found->second));
  groups_.erase(found);
  if (!is_being_read()) free_removed(heap);
  return true;
}

void StreamValue::put_pending(CountedHeap& heap, StreamGroup& group, const PendingEntry& entry) {
  if (entry.is_released()) level_ = std::max(level_, kLevelOfRedis88);
  group.put_any_pending(heap, entry);
}

void StreamValue::set_active_at(StreamGroup& group, std::uint32_t consumer, UnixMs time) {
  level_ = kLevelOfSameResults;
  group.by_number_.at(consumer)->second.active_at = time;
  group.record({ValueEdit::kConsumerActive, {consumer, static_cast<std::uint64_t>(time)}});
}

void StreamValue::prepare_claims(CountedHeap& heap, StreamGroup& group) {
  group.make_idle_index(heap);
  for (auto& order = group.by_idle_.value(); !order.empty(); order.erase(order.begin())) {
    const StreamId& id = std::get<StreamId>(*order.begin());
    if (entries_.find(id)) return;
    last_unindexed_ = std::max(last_unindexed_, id);
    heap.leave(StreamGroup::kIdleIndexBytes);
  }
}

std::vector<StreamId> StreamValue::claimable(const StreamGroup& group, std::int64_t idle_ms, UnixMs now,
                                             std::size_t count) const {
  std::vector<StreamId> ids;
  group.walk_longest_idle([&](const PendingEntry& entry) {
    if (ids.size() == count || !entry.is_idle_for(idle_ms, now)) return false;
    if (entries_.find(entry.id)) ids.push_back(entry.id);
    return true;
  });
  return ids;
}

std::optional<PendingEntry> StreamValue::longest_idle(const StreamGroup& group) const {
  std::optional<PendingEntry> longest;
  group.walk_longest_idle([&](const PendingEntry& entry) {
    if (entries_.find(entry.id)) longest = entry;
    return !longest;
  });
  return longest;
}

// --- producers ---

StreamProducers& StreamValue::made_producers(CountedHeap& heap) {
  if (producers_ == nullptr) {
    producers_ = std::make_unique<StreamProducers>();
    heap.enter(malloc_class(sizeof(StreamProducers)));
    level_ = std::max(level_, kLevelOfRedis88);
  }
  return *producers_;
}

void StreamValue::set_producer_marks(CountedHeap& heap, const ProducerMarks& producer_marks) {
  const auto [seconds, entries_per_producer_max, added, duplicates] = producer_marks;
  if (recorder_ != nullptr)
    recorder_->add({ValueEdit::kProducerMarks, {seconds, entries_per_producer_max, added, duplicates}});
  made_producers(heap).marks = producer_marks;
}

bool StreamValue::add_produced(CountedHeap& heap, const ProducedEntry& entry) {
  if (!made_producers(heap).add(heap, entry)) return false;
  if (recorder_ != nullptr)
    recorder_->add({ValueEdit::kAddProduced, {entry.id.ms, entry.id.number}, entry.producer, entry.name});
  return true;
}

// The names may be views into what goes, so the edit comes first.
bool StreamValue::remove_produced(CountedHeap& heap, std::string_view producer, std::string_view name) {
  if (producers_ == nullptr || !producers_->find(producer, name)) return false;
  if (recorder_ != nullptr) recorder_->add({ValueEdit::kRemoveProduced, {}, producer, name});
  return producers_->remove(heap, producer, name);
}

void StreamValue::clear_produced(CountedHeap& heap) {
  if (recorder_ != nullptr) recorder_->add({ValueEdit::kClearProduced});
  std::size_t steps = std::numeric_limits<std::size_t>::max();
  made_producers(heap).free_some(heap, steps);
}

std::size_t expanded_bytes(const Entry& entry) {
  if (entry.type() != ValueType::kStream) return entry.bytes();
  const auto& stream = static_cast<const StreamValue&>(*entry.collection());
  return entry.bytes() + stream.schemas().shared_bytes(stream.size());
}

}  // namespace ringhold
