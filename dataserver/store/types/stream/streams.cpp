#include "dataserver/store/types/stream/streams.h"

namespace ringhold::streams {

void prepare_claims(Store& store, const HashedKey& key, StreamValue& stream, StreamGroup& group) {
  store.rearrange(
      key, [&](CountedHeap& heap) { stream.change(heap, [&] { stream.prepare_claims(heap, group); }); });
}

void Stream::create() {
  store_.create_packed(key_, place_, ValueType::kStream, 0, now_);
  store_.unpack(key_, place_, [](CountedHeap& heap) { return make_counted<StreamValue>(heap, heap); });
}

void Stream::add(const StreamId& id, std::span<const std::string_view> fields) {
  ByteBuffer encoded;
  StreamFields::encode(encoded, fields);
  edit([&](CountedHeap& heap, StreamValue& value) {
    value.add(heap, {id, encoded.view()});
    value.marks.last = id;
    ++value.marks.added;
  });
  tell_waiting();
}

void Stream::cut(std::size_t count) {
  ChunkedList* part = edit([count](CountedHeap& heap, StreamValue& value) { return value.cut(heap, count); });
  if (part != nullptr) store_.discard(key_, part);
}

}  // namespace ringhold::streams
