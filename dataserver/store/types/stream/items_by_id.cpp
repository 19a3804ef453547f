#include "dataserver/store/types/stream/items_by_id.h"

#include <limits>

#include "common/wire/codec.h"

namespace ringhold {

ItemById ItemsById::read(const StringValue& item) {
  WireReader in(item.bytes());
  const std::uint64_t ms = in.varint();
  const std::uint64_t number = in.varint();
  return {{ms, number}, in.rest()};
}

void ItemsById::destroy(CountedHeap& heap) {
  std::size_t steps = std::numeric_limits<std::size_t>::max();
  list_->free_some(heap, steps);
  release(heap);
}

std::size_t ItemsById::count_before(const StreamId& id) const {
  // Mostly it is about the end.
  if (empty() || at(size() - 1).id < id) return size();
  return list_->count_while([&id](const StringValue& item) { return read(item).id < id; });
}

std::optional<std::size_t> ItemsById::find(const StreamId& id) const {
  const std::size_t index = count_before(id);
  return index < size() && at(index).id == id ? std::optional(index) : std::nullopt;
}

void ItemsById::put(CountedHeap& heap, const ItemById& item) {
  ByteBuffer bytes;
  WireWriter out(bytes);
  out.varint(item.id.ms);
  out.varint(item.id.number);
  bytes.append(item.rest);
  const StringValue value = StringValue::raw(bytes.view());
  const std::size_t index = count_before(item.id);
  if (index == size()) {
    list_->push(heap, ListEnd::kBack, value);
  } else if (at(index).id == item.id) {
    list_->set(heap, index, value);
  } else {
    list_->insert(heap, index, value);
  }
}

bool ItemsById::remove(CountedHeap& heap, const StreamId& id) {
  const auto index = find(id);
  if (index) remove_at(heap, *index);
  return index.has_value();
}

void ItemsById::remove_at(CountedHeap& heap, std::size_t index) {
  list_->remove(heap, index, PackedItem(list_->at(index)), 1);
}

ChunkedList* ItemsById::cut(CountedHeap& heap, std::size_t count) {
  if (count == 0) return nullptr;
  if (count < size()) return list_->cut(heap, ListEnd::kFront, count);
  // A list cannot be cut off whole.
  ChunkedList* part = count > 1 ? list_->cut(heap, ListEnd::kFront, count - 1) : nullptr;
  remove_at(heap, 0);
  return part;
}

}  // namespace ringhold
