#include "dataserver/commands/dump_streams.h"

#include <map>
#include <vector>

#include "dataserver/store/types/stream/streams.h"

namespace ringhold {

namespace {

rdb::EntryId dumped_id(const StreamId& id) {
  return {id.ms, id.number};
}

StreamId restored_id(const rdb::EntryId& id) {
  return {id.ms, id.number};
}

rdb::Group dumped_group(const std::string& name, const StreamGroup& group) {
  rdb::Group dumped{.name = name, .last = dumped_id(group.last), .entries_read = group.read};
  std::map<std::uint32_t, std::size_t> indexes;
  for (const auto& [consumer_name, consumer] : group.consumers()) {
    indexes[consumer.number] = dumped.consumers.size();
    dumped.consumers.push_back({consumer_name, consumer.seen_at, consumer.active_at});
  }
  group.pending().walk(0, ListEnd::kBack, [&](const ItemById& item) {
    const PendingEntry entry = StreamGroup::read_pending(item);
    dumped.pending.push_back({dumped_id(entry.id),
                              entry.is_released() ? rdb::Pending::kReleased : indexes[entry.consumer],
                              entry.delivered_at, entry.deliveries});
    return true;
  });
  return dumped;
}

void restore_group(const rdb::Group& dumped, ReleaseLevel level, CountedHeap& heap, StreamValue& stream) {
  StreamGroup& group = *stream.add_group(heap, dumped.name);
  group.last = restored_id(dumped.last);
  group.read = dumped.entries_read;
  std::vector<std::uint32_t> numbers;
  numbers.reserve(dumped.consumers.size());
  for (const rdb::Consumer& consumer : dumped.consumers) {
    numbers.push_back(group.add_consumer(heap, consumer.name, consumer.seen_at).number);
    if (level >= kLevelOfSameResults)
      stream.set_active_at(group, numbers.back(), consumer.active_at.value_or(consumer.seen_at));
  }
  for (const rdb::Pending& entry : dumped.pending) {
    const std::uint32_t number = entry.is_released() ? PendingEntry::kReleased : numbers[entry.consumer];
    stream.put_pending(heap, group, {restored_id(entry.id), number, entry.delivered_at, entry.deliveries});
  }
}

rdb::Producers dumped_producers(const StreamProducers& producers) {
  const ProducerMarks& marks = producers.marks;
  rdb::Producers dumped{marks.seconds, marks.entries_per_producer_max, marks.added, marks.duplicates};
  producers.for_each([&dumped](const ProducedEntry& entry) {
    dumped.entries.push_back({std::string(entry.producer), std::string(entry.name), dumped_id(entry.id)});
  });
  return dumped;
}

void restore_producers(const rdb::Producers& dumped, CountedHeap& heap, StreamValue& stream) {
  stream.set_producer_marks(
      heap, {dumped.seconds, dumped.entries_per_producer_max, dumped.added, dumped.duplicates});
  for (const rdb::Produced& entry : dumped.entries)
    stream.add_produced(heap, {entry.producer, entry.name, restored_id(entry.id)});
}

}  // namespace

void dump_stream(const StreamValue& stream, dumps::Writer& writer) {
  rdb::StreamWriter nodes;
  std::vector<std::string_view> fields;
  ByteBuffer scratch;
  stream.entries().walk(0, ListEnd::kBack, [&](const ItemById& entry) {
    StreamFields::visit(
        stream.schemas().plain(entry.rest, scratch), [&fields](std::uint64_t /*count*/) { fields.clear(); },
        [&fields](std::string_view field) { fields.push_back(field); });
    nodes.add(dumped_id(entry.id), fields);
    return true;
  });
  rdb::StreamState state{.last = dumped_id(stream.marks.last),
                         .max_deleted = dumped_id(stream.marks.max_deleted),
                         .added = stream.marks.added,
                         .groups = {}};
  for (const auto& [name, group] : stream.groups()) state.groups.push_back(dumped_group(name, *group));
  if (stream.producers() != nullptr) state.producers = dumped_producers(*stream.producers());
  // Producers give the payload the form of Redis 8.8, so that the servers which would crash on it refuse it.
  if (nodes.has_unportable_field() && !state.producers) state.producers.emplace();
  writer.form(state.form());
  nodes.finish(state, writer);
}

std::optional<std::uint64_t> restored_stream_bytes(const rdb::Stream& stream, std::uint64_t field_bytes_max) {
  // These are constants instead of sizeof, because every replica must compute the same sum.
  constexpr std::uint64_t kIdBytes = 4;
  constexpr std::uint64_t kPendingBytes = 16;
  constexpr std::uint64_t kNamedBytes = 192;  // The overhead of a group or a consumer.
  std::uint64_t bytes = 0;
  const bool fits =
      stream.visit_entries([&](const rdb::EntryId& /*id*/, std::span<const std::string_view> fields) {
        bytes += kIdBytes;
        for (const std::string_view field : fields) {
          if (field.size() > field_bytes_max) return false;
          bytes += 1 + field.size();
        }
        return true;
      });
  for (const rdb::Group& group : stream.groups) {
    bytes += kNamedBytes + group.name.size() + kPendingBytes * group.pending.size();
    for (const rdb::Consumer& consumer : group.consumers) bytes += kNamedBytes + consumer.name.size();
  }
  if (stream.producers) {
    for (const rdb::Produced& entry : stream.producers->entries)
      bytes += 2 * (kNamedBytes + entry.producer.size()) + entry.name.size();
  }
  return fits ? std::optional(bytes) : std::nullopt;
}

void restore_stream(const rdb::Stream& stream, Store& store, std::string_view key, UnixMs now) {
  streams::Stream restored(store, key, now, Use::kWrite);
  restored.create();
  restored.edit([&](CountedHeap& heap, StreamValue& value) {
    value.marks = {.last = restored_id(stream.last),
                   .max_deleted = restored_id(stream.max_deleted),
                   .added = stream.added};
    ByteBuffer encoded;
    stream.visit_entries([&](const rdb::EntryId& id, std::span<const std::string_view> fields) {
      encoded.clear();
      StreamFields::encode(encoded, fields);
      value.add(heap, {restored_id(id), encoded.view()});
      return true;
    });
    for (const rdb::Group& group : stream.groups) restore_group(group, store.level(), heap, value);
    if (stream.producers) restore_producers(*stream.producers, heap, value);
  });
  restored.tell_waiting();
}

}  // namespace ringhold
