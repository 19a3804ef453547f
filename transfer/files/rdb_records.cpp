#include "transfer/files/rdb_records.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <optional>
#include <set>
#include <vector>

#include "common/base/text.h"
#include "common/formats/dump_payload.h"
#include "common/formats/rdb_file.h"
#include "dataserver/backup/field_items.h"
#include "dataserver/backup/stream_items.h"
#include "dataserver/backup/value_items.h"
#include "transfer/base/limits.h"
#include "transfer/files/json_exactness.h"

namespace ringhold::transfer {

namespace {

// The maximum number of distinct warnings for one file, which may name any number of modules.
constexpr std::size_t kRdbWarningsMax = 64;

ValueType record_type_of(rdb::Type type) {
  switch (type) {
    case rdb::Type::kList:
      return ValueType::kList;
    case rdb::Type::kSet:
      return ValueType::kSet;
    case rdb::Type::kHash:
      return ValueType::kHash;
    case rdb::Type::kZset:
      return ValueType::kZset;
    case rdb::Type::kStream:
      return ValueType::kStream;
    case rdb::Type::kString:
    case rdb::Type::kOther:  // For JSON, document() sets the type.
      break;
  }
  return ValueType::kString;
}

StreamId stream_id_of(const rdb::EntryId& id) {
  return {id.ms, id.number};
}

// Collects the items of each value, and passes them to the sink in parts.
class RdbRecordMaker final : public rdb::FileVisitor {
 public:
  explicit RdbRecordMaker(RecordSink& sink) : sink_(sink) {}

  const std::optional<Error>& sink_error() const { return sink_error_; }
  SourceDatabase stream_database() const { return stream_database_; }
  std::optional<JsonFlavour> flavour() const {
    if (redis_version_.empty() && valkey_version_.empty()) return std::nullopt;
    return json_flavour_of(redis_version_, valkey_version_);
  }

  void begin_record(const Record& key, rdb::Type type) {
    record_ = key;
    record_.type = record_type_of(type);
    record_.is_first = true;
  }

  void begin_key(const rdb::Key& key) override {
    constexpr std::uint64_t kIdleMax = std::numeric_limits<std::uint32_t>::max();
    begin_record({.database = key.database,
                  .key = key.name,
                  .deadline = key.deadline ? std::max<UnixMs>(*key.deadline, 1) : kNoDeadline,
                  .idle_s = static_cast<std::uint32_t>(std::min(key.idle_s, kIdleMax)),
                  .items = {}},
                 key.type);
  }

  bool end_key() override { return item_ends_.empty() || give_collected(true); }

  bool string_piece(std::string_view piece, bool is_last) override { return give({&piece, 1}, is_last); }

  bool item(const rdb::Item& item) override {
    if (!send_record_if_full()) return false;
    record_.has_field_deadlines = item.may_expire;
    item.may_expire ? collect(encode_field_item({item.name, item.deadline})) : collect(item.name);
    if (record_.type == ValueType::kHash) collect(item.value);
    if (record_.type == ValueType::kZset) collect(score_item(item.score).view());
    return true;
  }

  bool stream(const rdb::Stream& stream) override {
    warn_of(stream.losses);
    const StreamItem head{.id = stream_id_of(stream.last),
                          .max_deleted = stream_id_of(stream.max_deleted),
                          .count = stream.added,
                          .rest = {}};
    ByteBuffer encoded;
    const auto add_entry = [&](const rdb::EntryId& id, std::span<const std::string_view> fields) {
      encoded.clear();
      StreamFields::encode(encoded, fields);
      StreamItem entry = item_of(StreamItem::Kind::kEntry, id);
      entry.rest = encoded.view();
      return add(entry);
    };
    return add(head) && stream.visit_entries(add_entry) &&
           std::all_of(stream.groups.begin(), stream.groups.end(),
                       [this](const rdb::Group& group) { return add(group); }) &&
           (!stream.producers || add(*stream.producers));
  }

  bool document(std::string_view text) override {
    record_.type = ValueType::kJson;
    return give({&text, 1}, /*is_last=*/true);
  }

  void original_document(std::string_view text) override {
    const std::string change = describe_rounding(text);
    if (change.empty()) return;
    if (const auto warning = rounded_.add(not_exact_warning(record_.database, record_.key, change)))
      sink_.warn(*warning);
  }

  bool unsupported_value(rdb::UnsupportedReason reason, std::string_view detail) override {
    const IncompatibilityKind incompatibility =
        reason == rdb::UnsupportedReason::kTooLarge   ? IncompatibilityKind::kTooLarge
        : reason == rdb::UnsupportedReason::kNotExact ? IncompatibilityKind::kNotExact
                                                      : IncompatibilityKind::kModule;
    return passed(
        sink_.take_incompatible(record_.database, record_.key, {incompatibility, std::string(detail)}));
  }
  bool foreign(const ForeignType& type) override {
    const Incompatibility cause{IncompatibilityKind::kModule, type.unsupported_reason(),
                                std::string(type.plural_name)};
    return passed(sink_.take_incompatible(record_.database, record_.key, cause));
  }

  bool library(std::string_view code) override { return passed(sink_.take_library(code)); }

  void field(std::string_view name, std::string_view value) override {
    if (name == "lua") skipped("the cache of Lua scripts");
    if (name == "redis-ver") redis_version_ = value;
    if (name == "valkey-ver") valkey_version_ = value;
    if (name != "repl-stream-db") return;
    const std::int64_t number = parse_int64(value).value_or(0);
    if (number >= 0 && number < kOneRedisSource) stream_database_ = static_cast<SourceDatabase>(number);
  }

  void skipped(std::string_view what) override { warn(fmt::format("{} is left out", what)); }

 private:
  static StreamItem item_of(StreamItem::Kind kind, const rdb::EntryId& id) {
    StreamItem item;
    item.kind = kind;
    item.id = stream_id_of(id);
    return item;
  }

  bool passed(const Result<void>& result) {
    if (!result) sink_error_ = result.error();
    return result.ok();
  }

  void warn(std::string_view text) {
    if (warnings_.size() < kRdbWarningsMax && !warnings_.contains(text))
      sink_.warn(*warnings_.emplace(text).first);
  }

  void warn_of(const rdb::StreamLosses& losses) {
    if (losses.wrong_length)
      warn("streams whose length (XLEN) was wrong at the source get the number of their entries");
  }

  bool give(std::span<const std::string_view> items, bool is_last) {
    record_.items = items;
    record_.is_last = is_last;
    const bool is_taken = passed(sink_.take(record_));
    record_.is_first = false;
    return is_taken;
  }

  bool give_collected(bool is_last) {
    views_.clear();
    std::size_t start = 0;
    for (const std::size_t end : item_ends_) {
      views_.emplace_back(item_bytes_.data() + start, end - start);
      start = end;
    }
    const bool is_taken = give(views_, is_last);
    item_bytes_.clear();
    item_ends_.clear();
    return is_taken;
  }

  // Passes the collected items to the sink if they fill a record. This is called before the next item is
  // added, so that a value's last record is never empty. Each item counts 4 extra bytes, so that empty items
  // also fill a record.
  bool send_record_if_full() {
    return item_ends_.empty() ||
           item_bytes_.size() + item_ends_.size() * sizeof(std::uint32_t) < limits::record_bytes ||
           give_collected(false);
  }

  void collect(std::string_view item) {
    item_bytes_ += item;
    item_ends_.push_back(item_bytes_.size());
  }

  bool add(const StreamItem& item) {
    if (!send_record_if_full()) return false;
    collect(encode_stream_item(item));
    return true;
  }

  bool add(const rdb::Group& group) {
    StreamItem about = item_of(StreamItem::Kind::kGroup, group.last);
    about.count = static_cast<std::uint64_t>(group.entries_read + 1);
    about.rest = group.name;
    if (!add(about)) return false;
    StreamItem item = item_of(StreamItem::Kind::kConsumer, {});
    for (const rdb::Consumer& consumer : group.consumers) {
      ++item.consumer;
      item.time = consumer.seen_at;
      item.rest = consumer.name;
      if (!add(item)) return false;
      if (consumer.active_at &&
          !add(StreamItem{
              .kind = StreamItem::Kind::kActiveTime, .consumer = item.consumer, .time = *consumer.active_at}))
        return false;
    }
    for (const rdb::Pending& pending : group.pending) {
      item = item_of(StreamItem::Kind::kPending, pending.id);
      item.consumer =
          pending.is_released() ? PendingEntry::kReleased : static_cast<std::uint32_t>(pending.consumer + 1);
      item.time = pending.delivered_at;
      item.count = pending.deliveries;
      if (!add(item)) return false;
    }
    return true;
  }

  bool add(const rdb::Producers& producers) {
    const ProducerMarks marks{producers.seconds, producers.entries_per_producer_max, producers.added,
                              producers.duplicates};
    return add(StreamItem{.kind = StreamItem::Kind::kProducerMarks, .producer_marks = marks}) &&
           std::ranges::all_of(producers.entries, [this](const rdb::Produced& entry) {
             return add(StreamItem{.kind = StreamItem::Kind::kProduced,
                                   .id = stream_id_of(entry.id),
                                   .rest = entry.name,
                                   .producer = entry.producer});
           });
  }

  RecordSink& sink_;
  Record record_;
  std::string item_bytes_;              // The collected items, concatenated.
  std::vector<std::size_t> item_ends_;  // The end offset of each item in `item_bytes_`.
  std::vector<std::string_view> views_;
  std::set<std::string, std::less<>> warnings_;
  KeyWarnings rounded_;
  std::optional<Error> sink_error_;
  SourceDatabase stream_database_ = 0;
  std::string redis_version_;
  std::string valkey_version_;
};

}  // namespace

Result<RdbSummary> read_rdb(const ReadBytes& read, RecordSink& sink, const std::string& prefix) {
  // `read` is not copied, because it may have state that the caller continues to use.
  rdb::Input in([&read] { return read(); }, {.piece_bytes = limits::record_bytes});
  RdbRecordMaker maker(sink);
  const Result<std::uint64_t> checksum = rdb::read_file(in, maker);
  if (!checksum) {
    const std::string& stopped = checksum.error().message;  // It has the form "at byte N: ...".
    const std::optional<Error>& refusal = maker.sink_error();
    if (!refusal) return Error{prefix + stopped};
    if (!refusal->message.starts_with(kDamagedRecord)) return *refusal;
    return Error{prefix + stopped.substr(0, stopped.find(": ") + 2) + refusal->message};
  }
  return RdbSummary{.bytes = in.offset(),
                    .checksum = *checksum,
                    .rest = std::string(in.rest()),
                    .stream_database = maker.stream_database(),
                    .flavour = maker.flavour()};
}

Result<void> read_dump(std::string_view payload, const Record& key, RecordSink& sink) {
  const dumps::Reader reader(payload, {.piece_bytes = limits::record_bytes});
  if (!reader.is_intact()) return Error{"the DUMP payload has a wrong checksum"};
  RdbRecordMaker maker(sink);
  maker.begin_record(key, reader.type().value_or(rdb::Type::kOther));
  Result<void> read = reader.read(maker);
  if (read) maker.end_key();
  if (const std::optional<Error>& error = maker.sink_error()) return *error;
  return read;
}

}  // namespace ringhold::transfer
