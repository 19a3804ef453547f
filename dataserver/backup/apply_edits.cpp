#include "dataserver/backup/apply_edits.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <limits>
#include <span>

#include "common/base/bug.h"
#include "common/base/limits.h"
#include "common/base/old_levels.h"
#include "dataserver/backup/backup_records.h"
#include "dataserver/backup/field_items.h"
#include "dataserver/backup/stream_items.h"
#include "dataserver/store/types/documents.h"
#include "dataserver/store/types/hash/hash_editor.h"
#include "dataserver/store/types/list/lists.h"
#include "dataserver/store/types/set/sets.h"
#include "dataserver/store/types/stream/streams.h"
#include "dataserver/store/types/zset/zsets.h"

namespace ringhold {

namespace {

// A time that precedes every expiry time, so that no key counts as expired.
constexpr UnixMs kNoTime = 0;

bool edit_string(Store& store, const HashedKey& key, Place& place, const ValueEdit& edit) {
  const std::uint64_t first = edit.numbers[0];
  const std::uint64_t size = edit.numbers[1];
  if (edit.kind != ValueEdit::kWriteBytes || size > limits::kStringBytesMax ||
      size < place.entry->text_size() || first > size || edit.value.size() > size - first)
    return false;
  edit.value.copy(store.resize_string(key, place, size, {first, edit.value.size()}, kNoTime),
                  edit.value.size());
  return true;
}

bool edit_list(lists::List list, const ValueEdit& edit) {
  const std::uint64_t index = edit.numbers[0];
  const ListEnd end = edit.numbers[0] == 0 ? ListEnd::kFront : ListEnd::kBack;
  const std::uint64_t count = edit.numbers[1];
  switch (edit.kind) {
    case ValueEdit::kPush:
      list.push(end, {&edit.value, 1});
      return true;
    case ValueEdit::kSetItem:
      if (index >= list.size()) return false;
      list.set(index, edit.value);
      return true;
    case ValueEdit::kInsertItem:
      if (index > list.size()) return false;
      list.insert(index, edit.value);
      return true;
    case ValueEdit::kRemoveItems:
      return count > 0 && list.remove(edit.value, end, count) > 0;
    case ValueEdit::kDropItems:
      if (count >= list.size()) return false;
      list.drop(end, count);
      return true;
    default:
      return false;
  }
}

bool edit_set(Store& store, std::string_view key, const ValueEdit& edit) {
  const std::span member(&edit.name, 1);
  if (edit.kind == ValueEdit::kPutMember) return sets::add(store, key, member, kNoTime) == 1U;
  return edit.kind == ValueEdit::kRemoveMember && sets::remove(store, key, member, kNoTime) == 1U;
}

bool edit_hash(hashes::HashEditor hash, const ValueEdit& edit, UnixMs later) {
  switch (edit.kind) {
    case ValueEdit::kPutMember:
      hash.put(edit.name, edit.value);
      return true;
    case ValueEdit::kRemoveMember:
      return hash.remove(edit.name);
    case ValueEdit::kFieldDeadline:
      if (!hash.fields().find(edit.name)) return false;
      hash.set_deadline(edit.name, shifted_field_deadline(static_cast<UnixMs>(edit.numbers[0]), later));
      return true;
    default:
      return false;
  }
}

bool edit_zset(zsets::Zset zset, const ValueEdit& edit) {
  const auto score = std::bit_cast<double>(edit.numbers[0]);
  const std::uint64_t first = edit.numbers[0];
  const std::uint64_t count = edit.numbers[1];
  switch (edit.kind) {
    case ValueEdit::kPutMember:
      if (std::isnan(score)) return false;
      zset.add(edit.name, score);
      return true;
    case ValueEdit::kRemoveMember:
      return zset.remove(edit.name);
    case ValueEdit::kRemoveRanks:
      if (first > zset.view().size() || count > zset.view().size() - first) return false;
      if (count > 0) zset.remove_ranks({first, count});
      return true;
    default:
      return false;
  }
}

bool edit_group(CountedHeap& heap, StreamValue& stream, StreamGroup& group, const ValueEdit& edit,
                UnixMs later) {
  const auto& numbers = edit.numbers;
  const StreamId id{numbers[0], numbers[1]};
  const auto consumer = static_cast<std::uint32_t>(numbers[edit.kind == ValueEdit::kPutPending ? 2 : 0]);
  switch (edit.kind) {
    case ValueEdit::kPutGroup:
      group.last = id;
      group.read = static_cast<std::int64_t>(numbers[2]);
      return true;
    case ValueEdit::kAddConsumer:
      return group.add_consumer(heap, edit.value, shifted_time(numbers[1], later), consumer) != nullptr;
    case ValueEdit::kConsumerSeen:
      if (!group.has_consumer(consumer)) return false;
      group.set_seen_at(consumer, shifted_time(numbers[1], later));
      return true;
    case ValueEdit::kConsumerActive:
      if (!group.has_consumer(consumer)) return false;
      stream.set_active_at(group, consumer, shifted_active_time(numbers[1], later));
      return true;
    case ValueEdit::kRemoveConsumer:
      if (group.consumer(edit.value) == nullptr) return false;
      group.remove_consumer(heap, edit.value);
      return true;
    case ValueEdit::kPutPending:
      if (!group.has_consumer(consumer) && consumer != PendingEntry::kReleased) return false;
      stream.put_pending(heap, group, {id, consumer, shifted_time(numbers[3], later), numbers[4]});
      return true;
    case ValueEdit::kRemovePending:
      return group.remove_pending(heap, id);
    default:
      return false;
  }
}

bool edit_stream_value(CountedHeap& heap, StreamValue& stream, const ValueEdit& edit, UnixMs later) {
  const auto& numbers = edit.numbers;
  const StreamId id{numbers[0], numbers[1]};
  switch (edit.kind) {
    case ValueEdit::kAddEntry:
      if (id <= stream.top_id() || !StreamFields::check(edit.value)) return false;
      stream.add(heap, {id, edit.value});
      // Update the stream's last ID here. The kMarks edit that sets this ID may arrive only with the next
      // message of the migration, and a snapshot taken before then must be consistent.
      stream.marks.last = std::max(stream.marks.last, id);
      return true;
    case ValueEdit::kRemoveEntry:
      stream.remove(heap, id);
      return true;
    case ValueEdit::kMarks:
      if (id < stream.top_id()) return false;
      stream.marks = {id, {numbers[2], numbers[3]}, numbers[4]};
      return true;
    case ValueEdit::kProducerMarks:
      stream.set_producer_marks(heap, {numbers[0], numbers[1], numbers[2], numbers[3]});
      return true;
    case ValueEdit::kAddProduced:
      return stream.add_produced(heap, {edit.name, edit.value, id});
    case ValueEdit::kRemoveProduced:
      return stream.remove_produced(heap, edit.name, edit.value);
    case ValueEdit::kClearProduced:
      stream.clear_produced(heap);
      return true;
    case ValueEdit::kRemoveGroup:
      return stream.remove_group(heap, edit.name);
    case ValueEdit::kPutGroup:
      stream.add_group(heap, edit.name);
      break;
    default:
      break;
  }
  StreamGroup* group = stream.group(edit.name);
  return group != nullptr && edit_group(heap, stream, *group, edit, later);
}

bool edit_stream(streams::Stream stream, const ValueEdit& edit, UnixMs later) {
  if (edit.kind != ValueEdit::kCutEntries)
    return stream.edit(
        [&](CountedHeap& heap, StreamValue& value) { return edit_stream_value(heap, value, edit, later); });
  if (edit.numbers[0] > stream.value().size()) return false;
  stream.cut(edit.numbers[0]);
  return true;
}

bool edit_document(documents::Document document, const ValueEdit& edit) {
  const std::uint64_t at = edit.numbers[0];
  const std::uint64_t removed = edit.numbers[1];
  const std::uint64_t size = document.text().size();
  if (edit.kind != ValueEdit::kSplice || edit.numbers[2] != size || at > size || removed > size - at)
    return false;
  document.replace(at, removed, edit.value);
  return true;
}

bool apply_edit(Store& store, const HashedKey& key, const ValueEdit& edit, UnixMs later) {
  Place place = store.find(key, kNoTime, Use::kWrite);
  if (!place) return false;
  if (edit.kind == ValueEdit::kDeadline) {
    const auto deadline = static_cast<UnixMs>(edit.numbers[0]);
    store.set_deadline(key, place,
                       deadline == kNoDeadline ? deadline : shifted_deadline(deadline, later, kOwnLevel));
    return true;
  }
  switch (place.entry->type()) {
    case ValueType::kString:
      return edit_string(store, key, place, edit);
    case ValueType::kList:
      return edit_list({store, key.bytes, kNoTime, Use::kWrite}, edit);
    case ValueType::kSet:
      return edit_set(store, key.bytes, edit);
    case ValueType::kZset:
      return edit_zset({store, key.bytes, kNoTime}, edit);
    case ValueType::kHash:
      return edit_hash({store, key, place}, edit, later);
    case ValueType::kStream:
      return edit_stream({store, key.bytes, kNoTime, Use::kWrite}, edit, later);
    case ValueType::kJson:
      return edit_document({store, key.bytes, kNoTime, Use::kWrite}, edit);
  }
  return false;
}

}  // namespace

void write_edited_key(ByteBuffer& out, const EditedKey& key) {
  WireWriter writer(out);
  writer.u8(key.database.number);
  writer.bytes(key.name);
  writer.bytes(key.edits);
}

std::optional<EditedKey> read_edited_key(WireReader& in) {
  EditedKey key;
  key.database.number = in.u8();
  key.name = in.bytes();
  key.edits = in.bytes();
  return in.ok() && key.database.number <= kWholeDatabases ? std::optional(key) : std::nullopt;
}

UnixMs shifted_deadline(UnixMs deadline, UnixMs later, ReleaseLevel level) {
  UnixMs shifted = 0;
  if (!__builtin_add_overflow(deadline, later, &shifted)) return std::max(shifted, kLongAgo);
  // Replicas of earlier releases let the sum overflow, so that the key expires. An old log must replay in the
  // same way.
  const bool wraps = level < kLevelOfMovedTimes || broken("moved-deadline-overflows");
  return wraps ? kLongAgo : std::numeric_limits<UnixMs>::max();
}

bool apply_edits(Store& store, const EditedKey& key, UnixMs later) {
  store.select(key.database);
  const HashedKey hashed = store.hash(key.name);
  for (WireReader in(key.edits); in.left() > 0;) {
    const std::optional<ValueEdit> edit = read_value_edit(in);
    if (!edit || !apply_edit(store, hashed, *edit, later)) return false;
  }
  return true;
}

}  // namespace ringhold
