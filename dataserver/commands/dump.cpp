// DUMP and RESTORE: a value on its way to or from another server.
#include <fmt/format.h>

#include <optional>
#include <span>
#include <string_view>

#include "common/base/limits.h"
#include "common/base/old_levels.h"
#include "common/base/text.h"
#include "common/formats/dump_payload.h"
#include "common/formats/rdb_document.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/command_room.h"
#include "dataserver/commands/dump_streams.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/store/types/documents.h"
#include "dataserver/store/types/hash/field_deadlines.h"
#include "dataserver/store/types/hash/hash_editor.h"
#include "dataserver/store/types/hash/hashes.h"
#include "dataserver/store/types/list/lists.h"
#include "dataserver/store/types/set/set_members.h"
#include "dataserver/store/types/set/sets.h"
#include "dataserver/store/types/stream/stream_value.h"
#include "dataserver/store/types/string/strings.h"
#include "dataserver/store/types/zset/zset_view.h"
#include "dataserver/store/types/zset/zsets.h"

namespace ringhold::handlers {

namespace {

constexpr std::string_view kBadData = "ERR Bad data format";

void write_timed_hash(const Entry& entry, dumps::Writer& writer) {
  const FieldDeadlines fields(entry);
  writer.form(rdb::Form::kTimedHash);
  writer.timed_hash(hashes::Fields(entry).size(), fields.first());
  fields.for_each([&writer](std::string_view field, std::string_view value, UnixMs deadline) {
    writer.timed_field(field, value, deadline);
  });
}

void write_items(CommandContext& context, std::string_view key, const Entry& entry, dumps::Writer& writer) {
  IntText scratch;
  const auto write = [&writer, &scratch](const StringValue& item) { writer.text(item.text(scratch)); };
  switch (entry.type()) {
    case ValueType::kList: {
      const lists::List list(context.store, key, context.now, Use::kLook);
      writer.begin(dumps::Type::kList, list.size());
      return list.walk(0, ListEnd::kBack, [&write](const StringValue& item) {
        write(item);
        return true;
      });
    }
    case ValueType::kHash: {
      if (entry.has_field_deadlines() && FieldDeadlines(entry).first() != kNoDeadline)
        return write_timed_hash(entry, writer);
      const hashes::Fields fields(entry);
      writer.begin(dumps::Type::kHash, fields.size());
      return fields.for_each([&write](const StringValue& field, const StringValue& value) {
        write(field);
        write(value);
      });
    }
    case ValueType::kSet: {
      const SetMembers members(entry, context.store.member_seed(key));
      writer.begin(dumps::Type::kSet, members.size());
      return members.for_each(write);
    }
    case ValueType::kZset: {
      const ZsetView members(entry);
      writer.begin(dumps::Type::kZset, members.size());
      return members.walk(0, members.size(), Direction::kForward,
                          [&writer](std::string_view member, double score) {
                            writer.text(member);
                            writer.score(score);
                          });
    }
    case ValueType::kString:
      writer.begin(dumps::Type::kString, 1);
      return writer.text(entry.text(scratch));
    case ValueType::kStream:
      return dump_stream(static_cast<const StreamValue&>(*entry.collection()), writer);
    case ValueType::kJson:
      writer.form(rdb::Form::kModule);
      return rdb::write_document(writer, entry.packed());
  }
}

// The first pass over a payload, which changes nothing: a small one may unpack to much, or be wrong in the
// middle.
struct PayloadSize final : rdb::ValueVisitor {
  PayloadSize(dumps::Type type, std::uint64_t field_max)
      : is_list(type == dumps::Type::kList), field_bytes_max(field_max) {}

  bool string_piece(std::string_view piece, bool /*is_last*/) override { return item({piece}); }
  bool item(const dumps::Item& item) override {
    constexpr std::size_t kMemberBytes = 32;
    bytes += item.name.size() + item.value.size() + (is_list ? 1 : kMemberBytes);
    members += is_list ? 0 : 1;
    has_value = true;
    if (item.may_expire) count_timed_field(item);
    return true;
  }
  // Releases below kLevelOfFieldDeadlines also refuse a large hash that merely has such a form. These numbers
  // are theirs.
  void count_timed_field(const dumps::Item& item) {
    constexpr std::size_t kFieldBytes = 64;
    constexpr std::size_t kHeldBytesMax = 64 * limits::kMiB;
    timed_bytes += kFieldBytes + item.name.size() + item.value.size();
    has_deadlines = has_deadlines || item.deadline != kNoDeadline || timed_bytes > kHeldBytesMax;
  }
  bool stream(const rdb::Stream& stream) override {
    const auto size = restored_stream_bytes(stream, field_bytes_max);
    bytes = size.value_or(0);
    has_value = size.has_value();
    // DUMP has the same limit. It also holds without --max-memory, where repeated names could fill any
    // memory.
    return bytes <= limits::kBulkBytesMax ||
           unsupported_value(rdb::UnsupportedReason::kTooLarge, "the stream is too large");
  }
  bool document(std::string_view text) override {
    bytes = text.size();
    has_value = bytes <= field_bytes_max;
    return has_value || unsupported_value(rdb::UnsupportedReason::kTooLarge, "the document is too large");
  }
  bool unsupported_value(rdb::UnsupportedReason /*reason*/, std::string_view detail) override {
    refusal = fmt::format("ERR the value cannot be restored: {}", detail);
    return false;
  }
  void out_of_memory() override { lacks_room = true; }

  bool is_list;
  std::uint64_t field_bytes_max;
  std::uint64_t bytes = 0;
  std::uint64_t members = 0;
  std::uint64_t timed_bytes = 0;
  bool has_deadlines = false;
  bool has_value = false;
  bool lacks_room = false;
  std::string refusal = std::string(kBadData);  // if there is no value
};

struct CheckedValue {
  dumps::Type type;
  std::uint64_t lasting_members;  // 0 if some have deadlines
};

// The second pass: it puts the value into a key that is absent at first.
class Builder final : public rdb::ValueVisitor {
 public:
  Builder(CommandContext& context, const CheckedValue& value)
      : store_(context.store),
        key_(context.args[1]),
        now_(context.now),
        type_(value.type),
        reserved_(store_.level() >= kLevelOfRedis74Results ? value.lasting_members : 0) {
    if (type_ == dumps::Type::kList) list_.emplace(store_, key_, now_, Use::kWrite);
    if (type_ == dumps::Type::kZset) zset_.emplace(store_, key_, now_);
  }

  bool string_piece(std::string_view piece, bool /*is_last*/) override {
    strings::append(store_, key_, piece, now_);
    return true;
  }
  bool item(const dumps::Item& item) override {
    const std::span<const std::string_view> name(&item.name, 1);
    if (list_) list_->push(ListEnd::kBack, name);
    if (zset_) zset_->add(item.name, item.score);
    if (type_ == dumps::Type::kHash) add_field(item);
    if (type_ == dumps::Type::kSet) sets::add(store_, key_, name, now_);
    return true;
  }
  bool stream(const rdb::Stream& stream) override {
    restore_stream(stream, store_, key_, now_);
    return true;
  }
  bool document(std::string_view text) override {
    documents::Document(store_, key_, now_, Use::kWrite).set(text);
    return true;
  }
  bool unsupported_value(rdb::UnsupportedReason /*reason*/, std::string_view /*detail*/) override {
    return false;
  }

 private:
  void add_field(const dumps::Item& item) {
    if (has_passed(item.deadline, store_.expiry_time(store_.database(), now_))) return;
    hashes::HashEditor hash(store_, key_, now_);
    hash.replace(item.name, item.value);
    hash.reserve(reserved_);
    if (item.deadline != kNoDeadline) hash.set_deadline(item.name, item.deadline);
  }

  Store& store_;
  std::string_view key_;
  UnixMs now_;
  dumps::Type type_;
  std::uint64_t reserved_;  // includes repeated names, which decide no encoding in older logs
  std::optional<lists::List> list_;
  std::optional<zsets::Zset> zset_;
};

// Whether all replicas know streams in payloads, and the forms that Redis 7.0 does not write.
bool has_all_dumps(const CommandContext& context) {
  return context.store.level() >= kLevelOfAllDumps;
}

// The type and size of a payload that can be restored as a whole; nullopt after replying with an error.
std::optional<CheckedValue> checked_value(CommandContext& context, const dumps::Reader& payload,
                                          CommandRoom& room) {
  constexpr std::uint64_t kBytesOfMember = 64;  // beside those that PayloadSize counts
  constexpr std::string_view kNotIntact = "ERR DUMP payload version or checksum are wrong";
  if (!payload.is_intact()) return refuse(context, kNotIntact);
  const std::optional<dumps::Type> type = payload.type();
  if (!type) return refuse(context, kBadData);
  if (*type == dumps::Type::kStream && !has_all_dumps(context))
    return refuse(context, "ERR streams cannot be restored");
  PayloadSize size(*type, context.store.options().value_bytes_max);
  // A checksum that ends in a zero byte still holds when that byte is cut off; the version then shows the
  // damage.
  const Result<void> read = payload.read(size);
  // Replicas have no such bound, so the failure must be a refusal.
  if (size.lacks_room) return refuse(context, kNoScratch);
  if (!read || !size.has_value)
    return refuse(context, payload.has_implausible_version() ? kNotIntact : std::string_view(size.refusal));
  if (size.has_deadlines && !can_hold(context.store.level(), kTimedHashNeeds))
    return refuse(context, "ERR the value cannot be restored: fields of the hash have deadlines");
  if (room.refuses_value(size.bytes + size.members * kBytesOfMember)) return std::nullopt;
  return CheckedValue{*type, size.has_deadlines ? 0 : size.members};
}

struct RestoreOptions {
  bool replaces = false;
  bool is_absolute = false;  // the deadline
  std::int64_t idle_seconds = 0;
  std::optional<std::uint8_t> frequency;
};

// Nullopt after replying with an error.
std::optional<RestoreOptions> restore_options(CommandContext& context) {
  constexpr std::int64_t kFrequencyMax = 255;
  RestoreOptions options;
  bool has_idle_time = false;
  const auto args = context.args;
  for (std::size_t i = 4; i < args.size(); ++i) {
    const bool has_value = i + 1 < args.size();
    if (equals_ignore_case(args[i], "replace")) {
      options.replaces = true;
    } else if (equals_ignore_case(args[i], "absttl")) {
      options.is_absolute = true;
    } else if (equals_ignore_case(args[i], "idletime") && has_value && !options.frequency) {
      const auto seconds = integer_argument(context, args[++i]);
      if (!seconds) return std::nullopt;
      if (*seconds < 0) return refuse(context, "ERR Invalid IDLETIME value, must be >= 0");
      has_idle_time = true;
      options.idle_seconds = *seconds;
    } else if (equals_ignore_case(args[i], "freq") && has_value && !has_idle_time) {
      const auto frequency = integer_argument(context, args[++i]);
      if (!frequency) return std::nullopt;
      if (*frequency < 0 || *frequency > kFrequencyMax)
        return refuse(context, "ERR Invalid FREQ value, must be >= 0 and <= 255");
      options.frequency = static_cast<std::uint8_t>(*frequency);
    } else {
      return refuse(context, errors::kSyntax);
    }
  }
  return options;
}

// Nullopt after replying with an error.
std::optional<UnixMs> restored_deadline(CommandContext& context, bool is_absolute) {
  const auto time = integer_argument(context, context.args[2]);
  if (!time) return std::nullopt;
  if (*time == 0) return kNoDeadline;
  if (*time < 0) return refuse(context, "ERR Invalid TTL value, must be >= 0");
  return expire_deadline(
      context, {context.args[2], TimeUnit::kMilliseconds, is_absolute ? TimeBase::kEpoch : TimeBase::kNow},
      "restore");
}

void dump(CommandContext& context) {
  const std::string_view key = context.args[1];
  const Place place = find(context, key, Use::kRead);
  if (!place) return context.reply.null();
  const Entry& entry = *place.entry;
  if (entry.type() == ValueType::kStream && !has_all_dumps(context))
    return context.reply.error("ERR streams cannot be dumped");
  if (expanded_bytes(entry) + sizeof(EntryTable::Bucket) > limits::kBulkBytesMax)
    return context.reply.error("ERR the value is too large to be dumped");
  // The payload is a string, which holds its old and its doubled memory while it grows.
  if (CommandRoom(context).refuses(3 * expanded_bytes(entry))) return;
  dumps::Writer writer;
  write_items(context, key, entry, writer);
  context.reply.bulk(std::move(writer).finish());
}

void restore(CommandContext& context) {
  const auto options = restore_options(context);
  if (!options) return;
  const HashedKey key = context.store.hash(context.args[1]);
  const Place before = context.store.find(key, context.now, Use::kWrite);
  if (before && !options->replaces) return context.reply.error("BUSYKEY Target key name already exists.");
  const auto deadline = restored_deadline(context, options->is_absolute);
  if (!deadline) return;
  CommandRoom room(context);
  const dumps::Reader payload(context.args[3],
                              {.text_bytes_max = context.store.options().value_bytes_max,
                               .unpacked_bytes_max = limits::kBulkBytesMax,
                               .memory_bytes_max = room.left(),
                               .scope = has_all_dumps(context) ? dumps::Scope::kAll : dumps::Scope::kRedis70,
                               .keeps_redis88 = takes_newest_options(context),
                               .has_exact_documents = context.store.level() >= kLevelOfJsonFilters});
  const std::optional<CheckedValue> value = checked_value(context, payload, room);
  if (!value) return;

  const bool is_over =
      *deadline != kNoDeadline && context.store.is_over(*deadline, context.store.database(), context.now);
  if (before) context.store.erase(key, before, is_over ? KeyEvent::kDel : KeyEvent::kNone);
  if (!is_over) {
    Builder builder(context, *value);
    const Result<void> built = payload.read(builder);
    INVARIANT(built.ok());  // the first pass has read the same bytes
    Place place = context.store.find(key, context.now, Use::kWrite);
    if (!place) {  // all its fields have expired
      if (before) context.store.notify_event(KeyEvent::kDel, key);
      return context.reply.ok();
    }
    if (*deadline != kNoDeadline) context.store.set_deadline(key, place, *deadline);
    place.entry->set_idle_s(options->idle_seconds, context.now);
    if (options->frequency && context.store.counts_uses())
      place.entry->touch(context.now, *options->frequency);
  }
  context.reply.ok();
}

}  // namespace

constinit const HandlerTable kDumpHandlers = {
    {CommandId::kDump, dump},
    {CommandId::kRestore, restore},
};

}  // namespace ringhold::handlers
