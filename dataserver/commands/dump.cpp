// DUMP and RESTORE: a value on its way to or from another server.
#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <optional>
#include <span>
#include <string_view>

#include "common/base/limits.h"
#include "common/base/text.h"
#include "common/command/lookup_error.h"
#include "common/formats/dump_payload.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/store/hashes.h"
#include "dataserver/store/lists.h"
#include "dataserver/store/set_members.h"
#include "dataserver/store/sets.h"
#include "dataserver/store/strings.h"
#include "dataserver/store/zset_view.h"
#include "dataserver/store/zsets.h"

namespace ringhold::handlers {

namespace {

constexpr std::string_view kBadData = "ERR Bad data format";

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
      return;  // cannot be dumped
  }
}

ValueType value_type_of(dumps::Type type) {
  switch (type) {
    case dumps::Type::kString:
      return ValueType::kString;
    case dumps::Type::kList:
      return ValueType::kList;
    case dumps::Type::kSet:
      return ValueType::kSet;
    case dumps::Type::kZset:
      return ValueType::kZset;
    case dumps::Type::kHash:
      return ValueType::kHash;
    case dumps::Type::kStream:
      break;
  }
  return ValueType::kStream;
}

// Puts items into a key that is absent at first.
class Builder {
 public:
  Builder(CommandContext& context, ValueType type)
      : store_(context.store), key_(context.args[1]), now_(context.now), type_(type) {
    if (type == ValueType::kList) list_.emplace(store_, key_, now_, Use::kWrite);
    if (type == ValueType::kZset) zset_.emplace(store_, key_, now_);
  }

  void add(const dumps::Item& item) {
    const std::span<const std::string_view> name(&item.name, 1);
    switch (type_) {
      case ValueType::kList:
        return list_->push(ListEnd::kBack, name);
      case ValueType::kHash:
        hashes::set(store_, key_, std::array{item.name, item.value}, now_);
        return;
      case ValueType::kSet:
        sets::add(store_, key_, name, now_);
        return;
      case ValueType::kZset:
        zset_->add(item.name, item.score);
        return;
      case ValueType::kString:
        strings::append(store_, key_, item.name, now_);
        return;
      case ValueType::kStream:
        return;  // cannot be restored
    }
  }

 private:
  Store& store_;
  std::string_view key_;
  UnixMs now_;
  ValueType type_;
  std::optional<lists::List> list_;
  std::optional<zsets::Zset> zset_;
};

struct RestoreOptions {
  bool replaces = false;
  bool is_absolute = false;  // the deadline
  std::int64_t idle_seconds = 0;
};

// Nullopt after replying with an error.
std::optional<RestoreOptions> restore_options(CommandContext& context) {
  constexpr std::int64_t kFrequencyMax = 255;
  RestoreOptions options;
  bool has_idle_time = false;
  bool has_frequency = false;
  const auto args = context.args;
  for (std::size_t i = 4; i < args.size(); ++i) {
    const bool has_value = i + 1 < args.size();
    if (equals_ignore_case(args[i], "replace")) {
      options.replaces = true;
    } else if (equals_ignore_case(args[i], "absttl")) {
      options.is_absolute = true;
    } else if (equals_ignore_case(args[i], "idletime") && has_value && !has_frequency) {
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
      has_frequency = true;  // and counts for nothing: there is no LFU policy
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
  UnixMs deadline = *time;
  if (*time < 0) {
    context.reply.error("ERR Invalid TTL value, must be >= 0");
  } else if (!is_absolute && __builtin_add_overflow(*time, context.now, &deadline)) {
    reply_invalid_expire(context, "restore");
  } else {
    return deadline;
  }
  return std::nullopt;
}

void mark_unused(Entry& entry, std::int64_t seconds, UnixMs now) {
  constexpr std::int64_t kSecondsMax = 40LL * 24 * 3600;  // longer ones are not told apart: Entry::idle_ms
  entry.touch(now - std::min(seconds, kSecondsMax) * 1000);
}

void dump(CommandContext& context) {
  const std::string_view key = context.args[1];
  const Place place = find(context, key, Use::kRead);
  if (!place) return context.reply.null();
  const Entry& entry = *place.entry;
  if (const ValueTypeRow& row = type_row(entry.type()); !row.can_be_dumped)
    return context.reply.error(fmt::format("ERR {} cannot be dumped", row.plural));
  if (context.store.entry_bytes(entry) > limits::kBulkBytesMax)
    return context.reply.error("ERR the value is too large to be dumped");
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
  const dumps::Reader payload(context.args[3], context.store.options().value_bytes_max);
  if (!payload.is_intact()) return context.reply.error("ERR DUMP payload version or checksum are wrong");
  const std::optional<dumps::Type> dumped_type = payload.type();
  if (!dumped_type) return context.reply.error(kBadData);
  const ValueType type = value_type_of(*dumped_type);
  if (!type_row(type).can_be_dumped)
    return context.reply.error(fmt::format("ERR {} cannot be restored", type_row(type).plural));
  // Nothing is changed for a payload that turns out to be wrong in the middle.
  std::uint64_t bytes = 0;  // a small payload may unpack to much
  const auto count = [&bytes, type](const dumps::Item& item) {
    constexpr std::size_t kMemberBytes = 32;
    bytes += item.name.size() + item.value.size() + (type == ValueType::kList ? 1 : kMemberBytes);
  };
  if (!payload.read(count)) return context.reply.error(kBadData);
  if (!context.bounds.allows_value(bytes)) return context.reply.error(kOutOfMemory);

  const bool is_over =
      *deadline != kNoDeadline && context.store.is_over(*deadline, context.store.database(), context.now);
  if (before) context.store.erase(key, before, is_over ? KeyEvent::kDel : KeyEvent::kNone);
  if (!is_over) {
    Builder builder(context, type);
    payload.read([&builder](const dumps::Item& item) { builder.add(item); });
    Place place = context.store.find(key, context.now, Use::kWrite);
    if (*deadline != kNoDeadline) context.store.set_deadline(key, place, *deadline);
    mark_unused(*place.entry, options->idle_seconds, context.now);
  }
  context.reply.ok();
}

}  // namespace

constinit const HandlerTable kDumpHandlers = {
    {CommandId::kDump, dump},
    {CommandId::kRestore, restore},
};

}  // namespace ringhold::handlers
