#include "transfer/files/exported_value.h"

#include <fmt/format.h>

#include "common/base/text.h"
#include "common/formats/rdb_document.h"
#include "dataserver/backup/field_items.h"
#include "dataserver/backup/stream_items.h"

namespace ringhold::transfer {

rdb::Type exported_type(ValueType type) {
  switch (type) {
    case ValueType::kList:
      return rdb::Type::kList;
    case ValueType::kSet:
      return rdb::Type::kSet;
    case ValueType::kZset:
      return rdb::Type::kZset;
    case ValueType::kHash:
      return rdb::Type::kHash;
    case ValueType::kStream:
      return rdb::Type::kStream;
    case ValueType::kJson:
      return rdb::Type::kOther;
    case ValueType::kString:
      break;
  }
  return rdb::Type::kString;
}

std::uint64_t exported_count(const Record& record) {
  if (record.type != ValueType::kString)
    return record.items.size() / (type_row(record.type).has_pairs ? 2 : 1);
  std::uint64_t bytes = 0;
  for (const std::string_view item : record.items) bytes += item.size();
  return bytes;
}

bool export_items(const Record& record, rdb::Writer& out) {
  for (std::size_t i = 0; i < record.items.size(); ++i) {
    const std::string_view item = record.items[i];
    // A score is copied unchanged, because it has the same 8 bytes in a record and in the RDB encoding.
    const bool is_score = record.type == ValueType::kZset && i % 2 == 1;
    if (is_score && item.size() != sizeof(double)) return false;
    if (is_score || record.type == ValueType::kString) {
      out.raw(item);
    } else if (record.type == ValueType::kJson) {
      rdb::write_document(out, item);
    } else {
      out.text(item);
    }
  }
  return true;
}

Error cannot_export(std::string_view key, std::string_view why) {
  return {fmt::format("the key \"{}\" cannot be exported: {}", printable(key), why)};
}

Result<void> check_pairs(const Record& record) {
  if (!type_row(record.type).has_pairs || record.items.size() % 2 == 0) return {};
  return cannot_export(record.key, "its items are not in pairs");
}

std::string stream_losses_warning(std::string_view key) {
  return fmt::format(
      "the server lacks the stream features of Redis 8.8, so streams such as \"{}\" lose their idempotent "
      "IDs, and entries that XNACK has released go to a "
      "consumer with an empty name",
      printable(key));
}

bool ExportedStream::add(std::string_view bytes) {
  const std::optional<StreamItem> item = decode_stream_item(bytes);
  if (!item) return false;
  const rdb::EntryId id{item->id.ms, item->id.number};
  switch (item->kind) {
    case StreamItem::Kind::kHead:
      state_.last = id;
      state_.max_deleted = {item->max_deleted.ms, item->max_deleted.number};
      state_.added = item->count;
      return true;
    case StreamItem::Kind::kEntry:
      return add_entry(id, item->rest);
    case StreamItem::Kind::kGroup:
      state_.groups.push_back({.name = std::string(item->rest),
                               .last = id,
                               .entries_read = static_cast<std::int64_t>(item->count - 1)});
      consumer_indexes_.clear();
      return true;
    case StreamItem::Kind::kConsumer:
      if (state_.groups.empty()) return false;
      state_.groups.back().consumers.push_back({std::string(item->rest), item->time});
      return consumer_indexes_.emplace(item->consumer, consumer_indexes_.size()).second;
    case StreamItem::Kind::kActiveTime: {
      const auto consumer = consumer_indexes_.find(item->consumer);
      if (consumer == consumer_indexes_.end()) return false;
      state_.groups.back().consumers[consumer->second].active_at = item->time;
      return true;
    }
    case StreamItem::Kind::kProducerMarks: {
      const ProducerMarks& marks = item->producer_marks;
      state_.producers = {marks.seconds, marks.entries_per_producer_max, marks.added, marks.duplicates};
      return true;
    }
    case StreamItem::Kind::kProduced:
      if (!state_.producers) return false;
      state_.producers->entries.push_back({std::string(item->producer), std::string(item->rest), id});
      return true;
    case StreamItem::Kind::kPending:
      break;
  }
  if (item->consumer == PendingEntry::kReleased && !state_.groups.empty()) {
    state_.groups.back().pending.push_back({id, rdb::Pending::kReleased, item->time, item->count});
    return true;
  }
  const auto consumer = consumer_indexes_.find(item->consumer);
  if (consumer == consumer_indexes_.end()) return false;
  state_.groups.back().pending.push_back({id, consumer->second, item->time, item->count});
  return true;
}

void ExportedStream::finish(rdb::Writer& out, rdb::Form newest_form) {
  has_losses_ = newest_form < rdb::Form::kStream5 && form() == rdb::Form::kStream5;
  if (has_losses_) {
    state_.producers.reset();
    for (rdb::Group& group : state_.groups) group.assign_released_to_unnamed_consumer();
  }
  if (form() > newest_form) {
    for (rdb::Group& group : state_.groups) {
      for (rdb::Consumer& consumer : group.consumers) consumer.active_at.reset();
    }
  }
  writer_.finish(state_, out);
}

bool ExportedStream::add_entry(const rdb::EntryId& id, std::string_view encoded) {
  if (id <= std::exchange(last_entry_id_, id) || id > state_.last || !StreamFields::check(encoded))
    return false;
  fields_.clear();
  StreamFields::visit(
      encoded, [this](std::uint64_t count) { fields_.reserve(count); },
      [this](std::string_view field) { fields_.push_back(field); });
  writer_.add(id, fields_);
  return true;
}

bool ExportedValue::add(const Record& record, rdb::Form newest_stream_form) {
  count += exported_count(record);
  if (record.has_field_deadlines) return add_timed_items(record);
  if (record.type != ValueType::kStream) return export_items(record, body);
  for (const std::string_view item : record.items) {
    if (!stream.add(item)) return false;
  }
  if (record.is_last) stream.finish(body, newest_stream_form);
  return true;
}

bool ExportedValue::add_timed_items(const Record& record) {
  for (std::size_t i = 0; i < record.items.size(); i += 2) {
    const std::optional<FieldItem> field = decode_field_item(record.items[i]);
    if (!field) return false;
    earliest_expiry = earlier_deadline(earliest_expiry, field->deadline);
  }
  timed_items.insert(timed_items.end(), record.items.begin(), record.items.end());
  return true;
}

void ExportedValue::drop_field_deadlines(UnixMs now) {
  std::vector<std::string> kept;
  for (std::size_t i = 0; i < timed_items.size(); i += 2) {
    const UnixMs deadline = decode_field_item(timed_items[i]).value().deadline;
    if (deadline != kNoDeadline && deadline <= now) continue;
    kept.push_back(std::move(timed_items[i]));
    kept.push_back(std::move(timed_items[i + 1]));
  }
  timed_items = std::move(kept);
  count = timed_items.size() / 2;
  earliest_expiry = kNoDeadline;
}

Result<std::optional<ExportedValue>> ExportedValues::add(const Record& record) {
  if (Result<void> paired = check_pairs(record); !paired) return paired.error();
  const auto [place, is_new] = incomplete_values_.try_emplace({record.database, std::string(record.key)});
  if (is_new != record.is_first) return cannot_export(record.key, "its parts are out of order");
  if (!place->second.add(record, newest_stream_form_))
    return cannot_export(record.key, "its items are malformed");
  if (!record.is_last) return std::optional<ExportedValue>();
  return std::optional(std::move(incomplete_values_.extract(place).mapped()));
}

Result<void> ExportedValues::check_all_complete() const {
  if (incomplete_values_.empty()) return {};
  return cannot_export(incomplete_values_.begin()->first.second, "its last part is missing");
}

}  // namespace ringhold::transfer
