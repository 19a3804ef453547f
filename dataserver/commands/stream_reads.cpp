// XREAD and XREADGROUP. They do not wait here: see common/command/rows_stream.h.
#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <iterator>
#include <map>
#include <set>
#include <vector>

#include "common/base/old_levels.h"
#include "common/command/error_text.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/bounded_reply.h"
#include "dataserver/commands/command_room.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/commands/stream_arguments.h"
#include "dataserver/store/types/stream/items_among.h"

namespace ringhold::handlers {

namespace {

using streams::Stream;

// What one stream has for the client.
struct StreamPart {
  std::string_view key;
  Stream stream;
  StreamGroup* group = nullptr;
  bool is_history = false;  // of what its consumer has got already
  StreamId history_after = {};
  std::size_t from = 0;  // the first item, of the entries or of what is pending
  std::size_t count = 0;
  std::vector<StreamId> claimed = {};  // pending entries that come before the new ones

  // Selects the items behind `after`: up to `limit` of them, or all if that is 0.
  void select(const ItemsById& items, const StreamId& after, std::size_t limit) {
    from = items.count_through(after);
    count = limit > 0 ? std::min(items.size() - from, limit) : items.size() - from;
  }
};

void reply_head(CommandContext& context, std::size_t streams) {
  context.reply.version() == RespVersion::k3 ? context.reply.map(streams) : context.reply.array(streams);
}

void reply_key(CommandContext& context, std::string_view key, std::size_t entries) {
  if (context.reply.version() == RespVersion::k2) context.reply.array(2);
  context.reply.bulk(key);
  context.reply.array(entries);
}

void reply_entries(CommandContext& context, BoundedReply& bound, const StreamPart& part) {
  reply_key(context, part.key, part.count);
  part.stream.value().entries().walk(part.from, ListEnd::kBack, part.count, [&](const ItemById& entry) {
    reply_entry(context, part.stream.value(), entry);
    return !bound.is_over();
  });
}

// --- XREADGROUP ---

// `delivered`: what earlier parts of the same command give to the consumer, which the group does not show yet.
void reply_history(CommandContext& context, BoundedReply& bound, const StreamRead& arguments,
                   const StreamPart& part, const std::set<StreamId>& delivered) {
  const StreamConsumer* consumer = part.group->consumer(arguments.consumer);
  std::vector<StreamId> ids;
  if (consumer != nullptr) ids = ids_of(consumer->pending, part.from, part.count);
  const std::size_t limit = arguments.limit > 0 ? arguments.limit : SIZE_MAX;
  const std::size_t earlier = ids.size();
  for (auto id = delivered.upper_bound(part.history_after);
       id != delivered.end() && ids.size() - earlier < limit; ++id)
    ids.push_back(*id);
  std::ranges::inplace_merge(ids, ids.begin() + static_cast<std::ptrdiff_t>(earlier));
  ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
  ids.resize(std::min(ids.size(), limit));
  reply_key(context, part.key, ids.size());
  const ItemsById& entries = part.stream.value().entries();
  for (const StreamId& id : ids) {
    if (const auto index = entries.find(id)) {
      reply_entry(context, part.stream.value(), entries.at(*index));
    } else {
      context.reply.array(2);
      reply_id(context, id);
      context.reply.null_array();
    }
    if (bound.is_over()) return;
  }
}

// With CLAIM, an entry also says for how long it has been idle, and how often it has been delivered.
void reply_claims(CommandContext& context, BoundedReply& bound, const StreamPart& part) {
  reply_key(context, part.key, part.claimed.size() + part.count);
  const auto reply_one = [&](const ItemById& entry, const std::optional<PendingEntry>& pending) {
    context.reply.array(4);
    reply_id(context, entry.id);
    reply_fields(context, part.stream.value(), entry);
    context.reply.integer(pending ? std::max<UnixMs>(context.now - pending->idle_since(), 0) : 0);
    context.reply.integer(pending ? static_cast<std::int64_t>(pending->deliveries) : 0);
    return !bound.is_over();
  };
  const ItemsById& entries = part.stream.value().entries();
  for (const StreamId& id : part.claimed) {
    if (!reply_one(entries.at(entries.find(id).value()), part.group->find_pending(id))) return;
  }
  entries.walk(part.from, ListEnd::kBack, part.count,
               [&](const ItemById& entry) { return reply_one(entry, {}); });
}

void note_read(const CommandContext& context, const StreamValue& stream, StreamGroup& group,
               const StreamId& id) {
  // Earlier levels count on although entries were removed between the group's last one and this one.
  const bool may_have_skipped = has_redis74_results(context)
                                    ? group.last < stream.first_id() || stream.has_gap_from(group.last)
                                    : stream.has_gap_from(id);
  if (group.read != StreamGroup::kNotKnown && !may_have_skipped) {
    ++group.read;
  } else {
    const auto count = stream.count_up_to(id);
    group.read = count ? static_cast<std::int64_t>(*count) : StreamGroup::kNotKnown;
  }
  group.last = id;
}

// What has been replied with has been delivered.
void note_delivered(CommandContext& context, const StreamRead& arguments, StreamPart& part) {
  part.stream.edit([&](CountedHeap& heap, StreamValue& stream) {
    const StreamConsumer* consumer =
        &consumer_to_serve(context, heap, stream, *part.group, part.key, arguments.consumer);
    part.group->set_seen_at(consumer->number, context.now);
    if (has_same_results(context)) {
      if (part.is_history) {
        part.select(consumer->pending, part.history_after, arguments.limit);
      } else if (!part.claimed.empty() || !arguments.acknowledges) {
        stream.set_active_at(*part.group, consumer->number, context.now);
      }
    }
    for (const StreamId& id :
         part.is_history ? ids_of(consumer->pending, part.from, part.count) : part.claimed) {
      const std::optional<PendingEntry> had = part.group->find_pending(id);
      if (had && stream.entries().find(id))
        part.group->put_pending(
            heap, {id, consumer->number, context.now, delivered_again(context, had->deliveries)});
    }
    if (part.is_history) return;
    for (const StreamId& id : ids_of(stream.entries(), part.from, part.count)) {
      note_read(context, stream, *part.group, id);
      if (!arguments.acknowledges)
        part.group->put_pending(heap, {.id = id, .consumer = consumer->number, .delivered_at = context.now});
    }
  });
}

// Returns false if the reply is too large.
bool reply_group(CommandContext& context, const StreamRead& arguments, const std::deque<StreamPart>& parts) {
  BoundedReply bound(context.reply);
  reply_head(context, parts.size());
  // The command may name a stream again, to read the pending entries that it has just delivered.
  std::map<const StreamGroup*, std::set<StreamId>> delivered;
  for (const StreamPart& part : parts) {
    if (part.is_history) delivered.try_emplace(part.group);
  }
  for (const StreamPart& part : parts) {
    if (part.is_history) {
      reply_history(context, bound, arguments, part, delivered[part.group]);
    } else {
      arguments.claims_idle_ms ? reply_claims(context, bound, part) : reply_entries(context, bound, part);
    }
    if (bound.is_over()) return false;
    if (part.is_history || !delivered.contains(part.group) || !has_same_results(context)) continue;
    delivered[part.group].insert_range(part.claimed);
    if (!arguments.acknowledges)
      delivered[part.group].insert_range(ids_of(part.stream.value().entries(), part.from, part.count));
  }
  return true;
}

// The last new entry that the command has selected for each group. If it names a stream again, it reads on
// from there.
using LastSelected = std::map<const StreamGroup*, StreamId>;

// If the command names a stream again, it claims the next ones.
void select_claims(const CommandContext& context, const StreamRead& arguments,
                   const std::deque<StreamPart>& earlier, StreamPart& part) {
  std::size_t taken = 0;
  for (const StreamPart& other : earlier) taken += other.group == part.group ? other.claimed.size() : 0;
  const std::size_t pending = part.group->pending().size();
  part.stream.prepare_claims(*part.group);
  part.claimed = part.stream.value().claimable(
      *part.group, arguments.claims_idle_ms.value_or(0), context.now,
      arguments.limit > 0 ? taken + std::min(arguments.limit, pending) : pending);
  part.claimed.erase(part.claimed.begin(), part.claimed.begin() + static_cast<std::ptrdiff_t>(taken));
  if (arguments.limit > 0) part.count = std::min(part.count, arguments.limit - part.claimed.size());
}

// Adds what `id` asks for, if anything. Returns the group, or null after replying with an error.
StreamGroup* add_group_part(CommandContext& context, const StreamRead& arguments, std::string_view key,
                            std::string_view id, std::deque<StreamPart>& parts, LastSelected& selected) {
  StreamPart part{.key = key, .stream = Stream(context.store, key, context.now, Use::kRead)};
  if (reply_if_wrong_type(context, part.stream)) return nullptr;
  if (part.stream.exists()) part.group = part.stream.value().group(*arguments.group);
  const auto refuse = [&context](std::string_view error) -> StreamGroup* {
    context.reply.error(error);
    return nullptr;
  };
  if (part.group == nullptr) return refuse(no_group_to_read_error(key, *arguments.group));
  if (id == "$" || id == kLastEntryId) {
    return refuse(fmt::format(
        "ERR The {0} ID is meaningless in the context of XREADGROUP: you want to read the history of this "
        "consumer by specifying a proper ID, or use the > ID to get new messages. The {0} ID would just "
        "return "
        "an empty result set.",
        id));
  }
  const auto after = parse_stream_id(id);
  if (id == ">" || after == kLastStreamId) {
    const ItemsById& entries = part.stream.value().entries();
    const auto earlier = selected.find(part.group);
    part.select(entries, earlier == selected.end() ? part.group->last : earlier->second, arguments.limit);
    if (arguments.claims_idle_ms) {
      const std::size_t indexed = part.group->has_idle_index() ? 0 : part.group->pending().size();
      if (indexed > 0 && CommandRoom(context).refuses_value(indexed * StreamGroup::kIdleIndexBytes))
        return nullptr;
      select_claims(context, arguments, parts, part);
    }
    if (part.count == 0 && part.claimed.empty()) return part.group;
    // A log of a lower level has delivered the same entries again.
    if (part.count > 0 && arguments.keys.size() > 1 && context.store.level() >= kLevelOfRedis74)
      selected[part.group] = entries.at(part.from + part.count - 1).id;
    parts.push_back(part);
    return part.group;
  }
  if (!after) return refuse(errors::kStreamId);
  part.is_history = true;
  part.history_after = *after;
  if (const StreamConsumer* consumer = part.group->consumer(arguments.consumer); consumer != nullptr)
    part.select(consumer->pending, *after, arguments.limit);
  parts.push_back(part);
  return part.group;
}

// Redis looks up all streams once to check the IDs and once to read them, and sends `keymiss` both times.
void report_misses_again(const CommandContext& context, std::span<const std::string_view> keys) {
  for (const std::string_view name : keys) {
    const HashedKey key = context.store.hash(name);
    const Entry* entry = context.store.peek(key);
    if (entry == nullptr || context.store.is_due(*entry, context.store.database(), context.now))
      context.store.notify_event(KeyEvent::kMiss, key);
  }
}

void xread(CommandContext& context) {
  const auto arguments = parse_stream_read(context.args, ReadingAs::kAlone);
  if (reply_if_invalid(context, arguments)) return;
  std::deque<StreamPart> parts;
  for (std::size_t i = 0; i < arguments->keys.size(); ++i) {
    const std::string_view key = arguments->keys[i];
    const std::string_view id = arguments->ids[i];
    StreamPart part{.key = key, .stream = Stream(context.store, key, context.now, Use::kRead)};
    if (reply_if_wrong_type(context, part.stream)) return;
    if (id == ">")
      return context.reply.error(
          "ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> "
          "option.");
    if (id == "$") continue;  // there is nothing behind the end
    const bool wants_last = id == kLastEntryId && takes_newer_options(context);
    if (wants_last && !part.stream.exists()) continue;
    const auto after = wants_last ? part.stream.value().top_id().previous().value_or(StreamId())
                                  : stream_id_argument(context, id);
    if (!after) return;
    if (!part.stream.exists()) continue;
    part.select(part.stream.value().entries(), *after, arguments->limit);
    if (part.count > 0) parts.push_back(part);
  }
  if (context.store.event_queue() != nullptr) report_misses_again(context, arguments->keys);
  if (parts.empty()) return context.reply.null_array();
  BoundedReply bound(context.reply);
  reply_head(context, parts.size());
  for (const StreamPart& part : parts) {
    reply_entries(context, bound, part);
    if (bound.is_over()) return;
  }
}

// What note_delivered adds to the store, at most, beside consumers.
std::uint64_t bytes_to_deliver(const StreamRead& arguments, const std::deque<StreamPart>& parts) {
  std::uint64_t bytes = 0;
  for (const StreamPart& part : parts) {
    if (!part.is_history && !arguments.acknowledges) bytes += part.count * kPendingEntryBytes;
    if (part.group->has_idle_index()) bytes += part.count * StreamGroup::kIdleIndexBytes;
    bytes += part.claimed.size() * kPendingEntryBytes;
  }
  return bytes;
}

// A read creates its consumer even if it finds nothing. `groups` has the group of each key.
void add_missing_consumers(CommandContext& context, const StreamRead& arguments,
                           std::span<StreamGroup* const> groups) {
  for (std::size_t i = 0; i < groups.size(); ++i) {
    if (groups[i]->consumer(arguments.consumer) != nullptr) continue;
    Stream(context.store, arguments.keys[i], context.now, Use::kWrite)
        .edit([&](CountedHeap& heap, StreamValue& stream) {
          consumer_to_serve(context, heap, stream, *groups[i], arguments.keys[i], arguments.consumer);
        });
  }
}

void xreadgroup(CommandContext& context) {
  const auto arguments = parse_stream_read(context.args, ReadingAs::kConsumer);
  if (reply_if_invalid(context, arguments)) return;
  if (arguments->claims_idle_ms && !takes_newest_options(context))
    return context.reply.error(errors::kSyntax);
  std::deque<StreamPart> parts;
  LastSelected selected;
  std::vector<StreamGroup*> groups(arguments->keys.size());
  for (std::size_t i = 0; i < groups.size(); ++i) {
    groups[i] = add_group_part(context, *arguments, arguments->keys[i], arguments->ids[i], parts, selected);
    if (groups[i] == nullptr) return;
  }
  std::uint64_t bytes = bytes_to_deliver(*arguments, parts);
  bool lacks_consumer = false;
  for (StreamGroup* group : groups) {
    group->record_attempt(arguments->consumer, context.now);
    if (group->consumer(arguments->consumer) != nullptr) continue;
    lacks_consumer = has_same_results(context);
    bytes += 2 * arguments->consumer.size();
  }
  if (parts.empty() && !lacks_consumer) return context.reply.null_array();
  if (CommandRoom(context).refuses_value(bytes)) return;
  if (parts.empty()) {
    context.reply.null_array();
  } else if (!reply_group(context, *arguments, parts)) {
    return;
  }
  if (lacks_consumer) add_missing_consumers(context, *arguments, groups);
  for (StreamPart& part : parts) note_delivered(context, *arguments, part);
}

}  // namespace

constinit const HandlerTable kStreamReadsHandlers = {
    {CommandId::kXread, xread},
    {CommandId::kXreadWait, xread},
    {CommandId::kXreadgroup, xreadgroup},
    {CommandId::kXreadgroupWait, xreadgroup},
};

}  // namespace ringhold::handlers
