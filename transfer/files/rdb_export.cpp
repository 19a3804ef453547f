#include "transfer/files/rdb_export.h"

#include <fmt/format.h>

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "common/base/text.h"
#include "common/formats/crc64.h"
#include "common/formats/rdb_document.h"
#include "common/formats/rdb_writer.h"
#include "dataserver/backup/field_items.h"
#include "dataserver/backup/stream_items.h"

namespace ringhold::transfer {

namespace {

constexpr std::size_t kExportPieceBytes = limits::kMiB;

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

// Returns the length that precedes a value in the file: the bytes of a string, or the number of elements of a
// collection.
std::uint64_t exported_count(const Record& record) {
  if (record.type != ValueType::kString)
    return record.items.size() / (type_row(record.type).has_pairs ? 2 : 1);
  std::uint64_t bytes = 0;
  for (const std::string_view item : record.items) bytes += item.size();
  return bytes;
}

// Returns false if the items are malformed. Precondition: the record is not a stream.
bool export_items(const Record& record, rdb::Writer& out) {
  for (std::size_t i = 0; i < record.items.size(); ++i) {
    const std::string_view item = record.items[i];
    // A score has the same 8 bytes in both formats.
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

class ExportedStream {
 public:
  // Returns false if the item is malformed or out of order.
  bool add(std::string_view bytes) {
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
                                 .read = static_cast<std::int64_t>(item->count - 1)});
        consumers_.clear();
        return true;
      case StreamItem::Kind::kConsumer:
        if (state_.groups.empty()) return false;
        state_.groups.back().consumers.push_back({std::string(item->rest), item->time});
        return consumers_.emplace(item->consumer, consumers_.size()).second;
      case StreamItem::Kind::kProducerMarks:
      case StreamItem::Kind::kProduced:
        has_losses_ = true;
        return true;
      case StreamItem::Kind::kPending:
        break;
    }
    if (item->consumer == PendingEntry::kReleased && !state_.groups.empty()) {
      state_.groups.back().pending.push_back({id, rdb::Pending::kReleased, 0, item->count});
      return true;
    }
    const auto consumer = consumers_.find(item->consumer);
    if (consumer == consumers_.end()) return false;
    state_.groups.back().pending.push_back({id, consumer->second, item->time, item->count});
    return true;
  }

  // Writes the stream in the format of Redis 7.0, which has neither idempotent producers nor released
  // entries.
  void finish(rdb::Writer& out) {
    for (rdb::Group& group : state_.groups)
      has_losses_ = group.assign_released_to_unnamed_consumer() || has_losses_;
    writer_.finish(state_, out);
  }
  bool has_losses() const { return has_losses_; }
  bool has_unportable_field() const { return writer_.has_unportable_field(); }

 private:
  bool add_entry(const rdb::EntryId& id, std::string_view encoded) {
    if (id <= std::exchange(top_, id) || id > state_.last || !StreamFields::check(encoded)) return false;
    fields_.clear();
    StreamFields::visit(
        encoded, [this](std::uint64_t count) { fields_.reserve(count); },
        [this](std::string_view field) { fields_.push_back(field); });
    writer_.add(id, fields_);
    return true;
  }

  rdb::StreamWriter writer_;
  rdb::StreamState state_;
  rdb::EntryId top_;
  // Maps the consumer numbers of the current group to their indexes.
  std::map<std::uint32_t, std::size_t> consumers_;
  std::vector<std::string_view> fields_;
  bool has_losses_ = false;
};

// A value whose last part has not arrived yet.
struct ExportedValue {
  std::uint64_t count = 0;
  rdb::Writer body;
  ExportedStream stream;
  // The items of a hash with expiring fields. They are buffered, because the encoding depends on all expiry
  // times.
  std::vector<std::string> timed_items;
  UnixMs earliest = kNoDeadline;  // The earliest expiry time in `timed_items`.

  bool add(const Record& record) {
    count += exported_count(record);
    if (record.has_field_deadlines) return add_timed_items(record);
    if (record.type != ValueType::kStream) return export_items(record, body);
    for (const std::string_view item : record.items) {
      if (!stream.add(item)) return false;
    }
    if (record.is_last) stream.finish(body);
    return true;
  }

  bool add_timed_items(const Record& record) {
    for (std::size_t i = 0; i < record.items.size(); i += 2) {
      const std::optional<FieldItem> field = decode_field_item(record.items[i]);
      if (!field) return false;
      earliest = earlier_deadline(earliest, field->deadline);
    }
    timed_items.insert(timed_items.end(), record.items.begin(), record.items.end());
    return true;
  }

  void drop_field_deadlines(UnixMs now) {
    std::vector<std::string> kept;
    for (std::size_t i = 0; i < timed_items.size(); i += 2) {
      const UnixMs deadline = decode_field_item(timed_items[i]).value().deadline;
      if (deadline != kNoDeadline && deadline <= now) continue;
      kept.push_back(std::move(timed_items[i]));
      kept.push_back(std::move(timed_items[i + 1]));
    }
    timed_items = std::move(kept);
    count = timed_items.size() / 2;
    earliest = kNoDeadline;
  }
};

Error cannot_export(std::string_view key, std::string_view why) {
  return {fmt::format("the key \"{}\" cannot be exported: {}", printable(key), why)};
}

class RdbFileExport final : public RdbExport {
 public:
  RdbFileExport(Write write, UnixMs created_at, rdb::Dialect dialect, bool drops_field_deadlines)
      : write_(std::move(write)),
        created_at_(created_at),
        is_for_valkey_(dialect == rdb::Dialect::kValkey),
        drops_field_deadlines_(drops_field_deadlines) {
    out_.raw(is_for_valkey_ ? fmt::format("VALKEY{:03}", rdb::kFirstValkeyVersion)
                            : fmt::format("REDIS{:04}", rdb::kVersion));
    out_.opcode(rdb::Opcode::kField);
    out_.text("ctime");
    out_.text(std::to_string(created_at / 1000));
  }

  Result<void> take(const Record& record) override {
    INVARIANT(record.database != kOneRedisSource);
    if (type_row(record.type).has_pairs && record.items.size() % 2 != 0)
      return cannot_export(record.key, "its items are not in pairs");
    if (!record.is_first || !record.is_last || record.type == ValueType::kStream ||
        record.has_field_deadlines)
      return take_part(record);
    if (begin_key(record, exported_count(record)) && !export_items(record, out_))
      return cannot_export(record.key, "its items are malformed");
    return flush_if_full();
  }

  Result<void> take_library(std::string_view code) override {
    out_.library(code);
    return flush_if_full();
  }

  Result<void> take_misfit(SourceDatabase /*database*/, std::string_view key,
                           const MisfitCause& cause) override {
    return cannot_export(key, cause.detail);
  }

  Result<void> finish() override {
    if (!open_.empty()) return cannot_export(open_.begin()->first.second, "its last part is missing");
    out_.opcode(rdb::Opcode::kEnd);
    out_.little(rdb::crc64(out_.bytes(), checksum_), sizeof checksum_);
    return write_(out_.take());
  }

  std::string warning() const override {
    std::string all;
    const auto add = [&all](const std::string& text) {
      all.append(all.empty() ? "" : ". Also, ").append(text);
    };
    if (first_timed_hash_)
      add(fmt::format(
          "fields of the hash \"{}\" have deadlines, so the file needs Redis 7.4 or later; for Valkey, say "
          "--format valkey, and for older releases --no-field-deadlines",
          *first_timed_hash_));
    if (unportable_streams_ > 0) add(stream_warning());
    if (first_document_)
      add(fmt::format("the key \"{}\" is a JSON document, so the file needs a server with the JSON module",
                      *first_document_));
    if (first_lossy_stream_)
      add(fmt::format(
          "streams such as \"{}\" lose their idempotent IDs, and entries that XNACK has released go to a "
          "consumer with an empty name",
          *first_lossy_stream_));
    return all;
  }

 private:
  std::string stream_warning() const {
    return fmt::format(
        "the stream \"{}\"{} has a field of exactly 16378, 2097146 or 268435450 bytes. Redis 7.0 reads it, "
        "but "
        "Redis 8.8 and Valkey 9 encode these sizes differently and fail on such a stream: copy it to them "
        "with XRANGE and XADD",
        first_unportable_,
        unportable_streams_ > 1 ? fmt::format(", like {} more,", unportable_streams_ - 1) : "");
  }

  Result<void> take_part(const Record& record) {
    const auto [place, is_new] = open_.try_emplace({record.database, std::string(record.key)});
    if (is_new != record.is_first) return cannot_export(record.key, "its parts are out of order");
    if (!place->second.add(record)) return cannot_export(record.key, "its items are malformed");
    if (!record.is_last) return {};
    ExportedValue value = std::move(place->second);
    open_.erase(place);
    if (drops_field_deadlines_ && value.earliest != kNoDeadline) value.drop_field_deadlines(created_at_);
    if (value.stream.has_unportable_field() && unportable_streams_++ == 0)
      first_unportable_ = printable(record.key);
    if (value.stream.has_losses() && !first_lossy_stream_) first_lossy_stream_ = printable(record.key);
    if (!begin_key(record, value.count, value.earliest)) return {};
    if (record.has_field_deadlines) return write_fields(value);
    for (std::size_t at = 0; at < value.body.bytes().size(); at += kExportPieceBytes) {
      out_.raw(value.body.bytes().substr(at, kExportPieceBytes));
      if (Result<void> flushed = flush_if_full(); !flushed) return flushed;
    }
    return {};
  }

  Result<void> write_fields(const ExportedValue& hash) {
    for (std::size_t i = 0; i < hash.timed_items.size(); i += 2) {
      const FieldItem field = decode_field_item(hash.timed_items[i]).value();
      if (hash.earliest == kNoDeadline) {
        out_.text(field.name);
        out_.text(hash.timed_items[i + 1]);
      } else if (is_for_valkey_) {
        out_.valkey_timed_field(field.name, hash.timed_items[i + 1], field.deadline);
      } else {
        out_.timed_field(field.name, hash.timed_items[i + 1], field.deadline);
      }
      if (Result<void> flushed = flush_if_full(); !flushed) return flushed;
    }
    return {};
  }

  // Writes everything that precedes the items. Returns false for an empty collection, which is not written.
  bool begin_key(const Record& record, std::uint64_t count, UnixMs earliest_field = kNoDeadline) {
    if (count == 0 && record.type != ValueType::kString) return false;
    if (std::exchange(database_, record.database) != record.database) {
      out_.opcode(rdb::Opcode::kDatabase);
      out_.length(record.database);
    }
    if (record.deadline != kNoDeadline) {
      out_.opcode(rdb::Opcode::kDeadlineMs);
      out_.little(static_cast<std::uint64_t>(record.deadline), sizeof(UnixMs));
    }
    if (record.idle_s > 0) {
      out_.opcode(rdb::Opcode::kIdle);
      out_.length(record.idle_s);
    }
    if (earliest_field == kNoDeadline) {
      out_.type(exported_type(record.type));
      out_.text(record.key);
      if (record.type != ValueType::kStream && record.type != ValueType::kJson) out_.length(count);
      if (record.type == ValueType::kJson && !first_document_) first_document_ = printable(record.key);
    } else if (is_for_valkey_) {
      out_.form(rdb::Form::kValkeyTimedHash);
      out_.text(record.key);
      out_.length(count);
    } else {
      if (!first_timed_hash_) first_timed_hash_ = printable(record.key);
      out_.form(rdb::Form::kTimedHash);
      out_.text(record.key);
      out_.timed_hash(count, earliest_field);
    }
    return true;
  }

  Result<void> flush_if_full() {
    if (out_.bytes().size() < kExportPieceBytes) return {};
    checksum_ = rdb::crc64(out_.bytes(), checksum_);
    return write_(out_.take());
  }

  Write write_;
  UnixMs created_at_;
  bool is_for_valkey_;
  bool drops_field_deadlines_;
  rdb::Writer out_;
  std::uint64_t checksum_ = 0;                 // The checksum of the bytes flushed so far.
  SourceDatabase database_ = kOneRedisSource;  // Initially, no database is selected.
  std::map<std::pair<SourceDatabase, std::string>, ExportedValue> open_;
  std::uint64_t unportable_streams_ = 0;
  std::string first_unportable_;
  std::optional<std::string> first_timed_hash_;
  std::optional<std::string> first_document_;
  std::optional<std::string> first_lossy_stream_;
};

}  // namespace

std::unique_ptr<RdbExport> RdbExport::make(Write write, UnixMs created_at, rdb::Dialect dialect,
                                           bool drops_field_deadlines) {
  return std::make_unique<RdbFileExport>(std::move(write), created_at, dialect, drops_field_deadlines);
}

}  // namespace ringhold::transfer
