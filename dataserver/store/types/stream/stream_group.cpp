#include "dataserver/store/types/stream/stream_group.h"

#include "common/base/check.h"
#include "common/wire/codec.h"
#include "dataserver/store/types/stream/stream_recorder.h"

namespace ringhold {

StreamGroup::StreamGroup(CountedHeap& heap, const StreamGroup& from)
    : last(from.last), read(from.read), pending_(from.pending_.clone(heap)), released_(from.released_) {
  for (const auto& [name, consumer] : from.consumers_) {
    heap.enter(bytes_of(name));
    const auto added = consumers_
                           .emplace(name, StreamConsumer{consumer.number, consumer.seen_at,
                                                         consumer.pending.clone(heap), consumer.active_at})
                           .first;
    by_number_.emplace(consumer.number, added);
  }
}

bool StreamGroup::free_some(CountedHeap& heap, std::size_t& steps) {
  for (; by_idle_ && !by_idle_->empty(); --steps) {
    if (steps == 0) return false;
    by_idle_->erase(by_idle_->begin());
    heap.leave(kIdleIndexBytes);
  }
  while (!consumers_.empty()) {
    const auto consumer = consumers_.begin();
    if (!consumer->second.pending.free_some(heap, steps)) return false;
    consumer->second.pending.release(heap);
    heap.leave(bytes_of(consumer->first));
    by_number_.erase(consumer->second.number);
    consumers_.erase(consumer);
    if (steps > 0) --steps;
  }
  if (!pending_.free_some(heap, steps)) return false;
  pending_.release(heap);
  return true;
}

// Two nodes of maps, and the name: what it takes is the same everywhere.
std::size_t StreamGroup::bytes_of(std::string_view name) {
  constexpr std::size_t kNodeBytes = 48;
  return malloc_class(kNodeBytes + sizeof(Consumers::value_type)) +
         malloc_class(kNodeBytes + sizeof(decltype(by_number_)::value_type)) + malloc_class(name.size() + 1);
}

std::size_t StreamGroup::recount_bytes() const {
  std::size_t bytes = pending_.recount_bytes() + (by_idle_ ? by_idle_->size() * kIdleIndexBytes : 0);
  for (const auto& [name, consumer] : consumers_) bytes += bytes_of(name) + consumer.pending.recount_bytes();
  return bytes;
}

void StreamGroup::record(const ValueEdit& edit) const {
  if (recorder_ != nullptr) recorder_->add(*this, edit);
}

// --- consumers ---

const StreamConsumer* StreamGroup::consumer(std::string_view name) const {
  const auto found = consumers_.find(name);
  return found == consumers_.end() ? nullptr : &found->second;
}

const StreamConsumer& StreamGroup::add_consumer(CountedHeap& heap, std::string_view name, UnixMs now) {
  std::uint32_t number = highest_number() + 1;
  while (number == PendingEntry::kReleased || has_consumer(number)) ++number;
  return *add_consumer(heap, name, now, number);
}

const StreamConsumer* StreamGroup::add_consumer(CountedHeap& heap, std::string_view name, UnixMs now,
                                                std::uint32_t number) {
  const std::uint32_t above = highest_number() == UINT32_MAX ? PendingEntry::kReleased : highest_number();
  if (consumers_.contains(name) || number <= above || has_consumer(number)) return nullptr;
  heap.enter(bytes_of(name));
  const auto added =
      consumers_.emplace(std::string(name), StreamConsumer{number, now, ItemsById(heap)}).first;
  by_number_.emplace(number, added);
  record({ValueEdit::kAddConsumer, {number, static_cast<std::uint64_t>(now)}, {}, name});
  return &added->second;
}

void StreamGroup::set_seen_at(std::uint32_t consumer, UnixMs now) {
  by_number_.at(consumer)->second.seen_at = now;
  record({ValueEdit::kConsumerSeen, {consumer, static_cast<std::uint64_t>(now)}});
}

void StreamGroup::record_attempt(std::string_view consumer, UnixMs now) {
  if (const auto found = consumers_.find(consumer); found != consumers_.end()) found->second.seen_at = now;
}

void StreamGroup::remove_consumer(CountedHeap& heap, std::string_view name) {
  record({ValueEdit::kRemoveConsumer, {}, {}, name});
  const auto found = consumers_.find(name);
  StreamConsumer& consumer = found->second;
  consumer.pending.walk(0, ListEnd::kBack, [&](const ItemById& item) {
    if (by_idle_) unindex(heap, find_pending(item.id).value());
    pending_.remove(heap, item.id);
    return true;
  });
  consumer.pending.destroy(heap);
  heap.leave(bytes_of(name));
  by_number_.erase(consumer.number);
  consumers_.erase(found);
}

// --- what is pending ---

PendingEntry StreamGroup::read_pending(const ItemById& item) {
  WireReader in(item.rest);
  PendingEntry entry{.id = item.id};
  entry.consumer = static_cast<std::uint32_t>(in.varint());
  entry.delivered_at = static_cast<UnixMs>(in.varint());
  entry.deliveries = in.varint();
  return entry;
}

std::optional<PendingEntry> StreamGroup::find_pending(const StreamId& id) const {
  const auto index = pending_.find(id);
  return index ? std::optional(read_pending(pending_.at(*index))) : std::nullopt;
}

void StreamGroup::put_pending(CountedHeap& heap, const PendingEntry& entry) {
  INVARIANT(!entry.is_released());
  put_any_pending(heap, entry);
}

void StreamGroup::put_any_pending(CountedHeap& heap, const PendingEntry& entry) {
  record({ValueEdit::kPutPending,
          {entry.id.ms, entry.id.number, entry.consumer, static_cast<std::uint64_t>(entry.delivered_at),
           entry.deliveries}});
  const auto had = find_pending(entry.id);
  if (had) unindex(heap, *had);
  index(heap, entry);
  if (had && had->consumer != entry.consumer && !had->is_released())
    by_number_.at(had->consumer)->second.pending.remove(heap, entry.id);
  if ((!had || had->consumer != entry.consumer) && !entry.is_released())
    by_number_.at(entry.consumer)->second.pending.put(heap, {entry.id, {}});
  ByteBuffer bytes;
  WireWriter out(bytes);
  out.varint(entry.consumer);
  out.varint(static_cast<std::uint64_t>(entry.delivered_at));
  out.varint(entry.deliveries);
  pending_.put(heap, {entry.id, bytes.view()});
}

bool StreamGroup::remove_pending(CountedHeap& heap, const StreamId& id) {
  const auto had = find_pending(id);
  if (!had) return false;
  record({ValueEdit::kRemovePending, {id.ms, id.number}});
  unindex(heap, *had);
  if (!had->is_released()) by_number_.at(had->consumer)->second.pending.remove(heap, id);
  return pending_.remove(heap, id);
}

// --- the order of claims ---

void StreamGroup::index(CountedHeap& heap, const PendingEntry& entry) {
  released_ += entry.is_released() ? 1U : 0U;
  if (by_idle_ && by_idle_->insert(idle_order(entry)).second) heap.enter(kIdleIndexBytes);
}

void StreamGroup::unindex(CountedHeap& heap, const PendingEntry& entry) {
  released_ -= entry.is_released() ? 1U : 0U;
  if (by_idle_ && by_idle_->erase(idle_order(entry)) > 0) heap.leave(kIdleIndexBytes);
}

void StreamGroup::make_idle_index(CountedHeap& heap) {
  if (by_idle_) return;
  std::set<IdleOrder>& order = by_idle_.emplace();
  pending_.walk(0, ListEnd::kBack, [&order](const ItemById& item) {
    order.insert(order.end(), idle_order(read_pending(item)));
    return true;
  });
  heap.enter(order.size() * kIdleIndexBytes);
}

void StreamGroup::drop_idle_index(CountedHeap& heap) {
  if (by_idle_) heap.leave(by_idle_->size() * kIdleIndexBytes);
  by_idle_.reset();
}

void StreamGroup::walk_longest_idle(const std::function<bool(const PendingEntry&)>& visit) const {
  for (const auto& [has_consumer, time, id] : by_idle_.value()) {
    if (!visit({id, has_consumer ? 1 : PendingEntry::kReleased, time})) return;
  }
}

}  // namespace ringhold
