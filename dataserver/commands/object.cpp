// OBJECT … and MEMORY USAGE: how a key is stored.
#include <cstdint>
#include <limits>
#include <string>

#include "common/base/text.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/store/types/list/lists.h"
#include "dataserver/store/types/listpack_size.h"
#include "dataserver/store/types/set/set_members.h"

namespace ringhold::handlers {

namespace {

// Redis keeps a list in one listpack until it outgrows that, and again once it has shrunk to half the limit.
bool is_one_listpack(const Entry& list, const EncodingLimits& limits) {
  const std::size_t bytes_max = list.is_packed() ? limits.list_bytes : limits.list_bytes / 2;
  std::size_t bytes = listpack::kFrameBytes;
  const auto add = [&](const StringValue& item) {
    bytes += item.is_integer() ? listpack::item_bytes(item.integer()) : listpack::item_bytes(item.bytes());
    return bytes <= bytes_max;
  };
  if (list.is_packed()) {
    const PackedItems items = Packed(list.packed()).items();
    for (std::size_t at = 0; at < items.size() && add(items.at(at));) at = items.next(at);
  } else {
    static_cast<const ChunkedList*>(list.collection())->walk(0, ListEnd::kBack, add);
  }
  return bytes <= bytes_max;
}

// Redis's names, by Redis's rules: clients and tests know that a short string is "embstr".
std::string_view encoding_name(const Entry& entry, const EncodingLimits& limits) {
  constexpr std::size_t kEmbeddedBytesMax = 44;
  switch (entry.type()) {
    case ValueType::kString:
      if (entry.payload() == Payload::kInt) return "int";
      return entry.was_grown() || entry.text_size() > kEmbeddedBytesMax ? "raw" : "embstr";
    case ValueType::kList:
      return is_one_listpack(entry, limits) ? "listpack" : "quicklist";
    case ValueType::kSet:
      if (!entry.is_packed()) return "hashtable";
      return SetMembers::form_of(entry) == SetMembers::Form::kIntegers ? "intset" : "listpack";
    case ValueType::kZset:
      return entry.is_packed() ? "listpack" : "skiplist";
    case ValueType::kHash:
      if (!entry.is_packed()) return "hashtable";
      return entry.has_field_deadlines() ? "listpackex" : "listpack";
    case ValueType::kStream:
      return "stream";
    case ValueType::kJson:
      return "raw";
  }
  return {};
}

// The entry at args[2]; null after replying that there is none.
const Entry* entry_or_reply_null(CommandContext& context) {
  const Place place = find(context, context.args[2], Use::kInspect);
  if (!place) context.reply.null();
  return place.entry;
}

// MEMORY USAGE key [SAMPLES count]: the sizes are exact, so there is nothing to sample; the count is only
// checked.
bool samples_ok(CommandContext& context) {
  for (std::size_t i = 3; i < context.args.size(); i += 2) {
    if (!equals_ignore_case(context.args[i], "samples") || i + 1 == context.args.size())
      return fail(context, errors::kSyntax);
    const auto samples = integer_argument(context, context.args[i + 1]);
    if (!samples) return false;
    if (*samples < 0) return fail(context, errors::kSyntax);
  }
  return true;
}

void memory_usage(CommandContext& context) {
  if (!samples_ok(context)) return;
  if (const Entry* entry = entry_or_reply_null(context)) {
    context.reply.integer(static_cast<std::int64_t>(context.store.entry_bytes(*entry)));
  }
}

void object_encoding(CommandContext& context) {
  if (const Entry* entry = entry_or_reply_null(context))
    context.reply.bulk(encoding_name(*entry, context.store.options().encoding));
}

void reply_not_tracked(CommandContext& context, std::string_view why) {
  context.reply.error(std::string(why) +
                      " not tracked. Please note that when switching between policies at runtime LRU and LFU "
                      "data will take some time to adjust.");
}

void object_freq(CommandContext& context) {
  const Entry* entry = entry_or_reply_null(context);
  if (entry == nullptr) return;
  if (context.store.counts_uses()) return context.reply.integer(entry->frequency(context.now));
  reply_not_tracked(context, "ERR An LFU maxmemory policy is not selected, access frequency");
}

void object_idletime(CommandContext& context) {
  const Entry* entry = entry_or_reply_null(context);
  if (entry == nullptr) return;
  if (!context.store.counts_uses()) return context.reply.integer(entry->idle_ms(context.now) / 1000);
  reply_not_tracked(context, "ERR An LFU maxmemory policy is selected, idle time");
}

// Values are never shared. But Redis has each small integer once for all keys, and says so.
void object_refcount(CommandContext& context) {
  constexpr std::int64_t kSharedIntegers = 10000;
  const Entry* entry = entry_or_reply_null(context);
  if (entry == nullptr) return;
  const bool is_shared = entry->type() == ValueType::kString && entry->payload() == Payload::kInt &&
                         entry->integer() >= 0 && entry->integer() < kSharedIntegers;
  context.reply.integer(is_shared ? std::numeric_limits<std::int32_t>::max() : 1);
}

}  // namespace

constinit const HandlerTable kObjectHandlers = {
    {CommandId::kMemoryUsage, memory_usage},       {CommandId::kObjectEncoding, object_encoding},
    {CommandId::kObjectFreq, object_freq},         {CommandId::kObjectIdletime, object_idletime},
    {CommandId::kObjectRefcount, object_refcount},
};

}  // namespace ringhold::handlers
