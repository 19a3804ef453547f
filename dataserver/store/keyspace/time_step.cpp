#include "dataserver/store/keyspace/time_step.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "common/base/limits.h"
#include "dataserver/store/keyspace/earlier_deadlines.h"
#include "dataserver/store/store.h"
#include "dataserver/store/types/hash/field_deadlines.h"
#include "dataserver/store/types/hash/hash_editor.h"
#include "dataserver/store/types/stream/streams.h"

namespace ringhold {

namespace {

UnixMs stepped(UnixMs time, const TimeStep& step) {
  if (time < step.wrong_since) return time;
  return __builtin_add_overflow(time, step.to - step.from, &time) ? INT64_MAX : std::max<UnixMs>(time, 1);
}

template <typename IsWrong>
void step_fields(Store& store, const HashedKey& key, Place place, const TimeStep& step, IsWrong is_wrong) {
  std::vector<std::pair<std::string, UnixMs>> fields;
  FieldDeadlines(*place.entry)
      .for_each([&](std::string_view field, std::string_view /*value*/, UnixMs deadline) {
        if (is_wrong(deadline))
          fields.emplace_back(field, std::min(stepped(deadline, step), limits::kFieldDeadlineMax));
      });
  hashes::HashEditor hash(store, key, place);
  for (const auto& [field, deadline] : fields) hash.set_deadline(field, deadline);
}

void step_group(CountedHeap& heap, StreamValue& stream, StreamGroup& group, const TimeStep& step) {
  for (const auto& [name, consumer] : group.consumers()) {
    group.set_seen_at(consumer.number, stepped(consumer.seen_at, step));
    if (consumer.active_at >= 0)
      stream.set_active_at(group, consumer.number, stepped(consumer.last_active(), step));
  }
  std::vector<PendingEntry> entries;
  group.pending().walk(0, ListEnd::kBack, [&entries](const ItemById& item) {
    entries.push_back(StreamGroup::read_pending(item));
    return true;
  });
  for (PendingEntry& entry : entries) {
    entry.delivered_at = stepped(entry.delivered_at, step);
    stream.put_pending(heap, group, entry);
  }
}

void step_value(Store& store, Slot slot, Place place, const TimeStep& step, const EarlierDeadlines* earlier) {
  const bool is_stream = place.entry->type() == ValueType::kStream;
  if (!is_stream && first_deadline(*place.entry) == kNoDeadline) return;
  // Copy the name, because the entry may be reallocated.
  const std::string name(place.entry->key());
  store.select(database_of(slot));
  const HashedKey key = store.hash(name);
  const auto is_wrong = [&](UnixMs deadline) {
    return deadline != kNoDeadline && (earlier == nullptr || earlier->is_new(key, deadline));
  };
  if (is_wrong(place.entry->deadline()))
    store.set_deadline(key, place, stepped(place.entry->deadline(), step));
  if (place.entry->has_field_deadlines()) return step_fields(store, key, place, step, is_wrong);
  if (!is_stream) return;
  // Open the stream at time 0, so that it does not expire in the middle of the walk.
  streams::Stream(store, name, 0, Use::kWrite).edit([&step](CountedHeap& heap, StreamValue& stream) {
    for (const auto& [group_name, group] : stream.groups()) step_group(heap, stream, *group, step);
  });
}

}  // namespace

void step_time(Store& store, const TimeStep& step, const EarlierDeadlines* earlier) {
  // Under LFU policies, the stored time of a key's last use may be off by this many milliseconds.
  constexpr UnixMs kUseErrorMs = 512;
  store.age_keys(step.from);
  store.for_each_place([&](Slot slot, Place place) {
    UnixMs used = step.from - place.entry->idle_ms(step.from);
    const std::uint8_t frequency = place.entry->frequency(used);
    if (used + kUseErrorMs >= step.wrong_since) {
      step_value(store, slot, place, step, earlier);
      used -= step.from - step.to;
    }
    Entry& entry = *EntryTable::entry_of(*place.bucket);
    used = std::min(used, step.to);
    const bool keeps_frequency =
        frequency > Entry::kFirstFrequency && step.to - used <= Entry::kFineIdleMaxMs;
    keeps_frequency ? entry.touch(used, frequency) : entry.set_last_use(used, step.to);
  });
  store.select({});
  store.restart_aging(step.to);
  store.note_change();
}

}  // namespace ringhold
