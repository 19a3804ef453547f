// XINFO: what is known of a stream, its groups and their consumers.
#include <algorithm>
#include <concepts>

#include "common/base/text.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/commands/stream_arguments.h"
#include "dataserver/store/types/stream/items_among.h"

namespace ringhold::handlers {

namespace {

using streams::Stream;

// One pair of a map.
void reply_field(CommandContext& context, std::string_view name, std::string_view text) {
  context.reply.bulk(name);
  context.reply.bulk(text);
}

template <std::integral Number>
void reply_field(CommandContext& context, std::string_view name, Number number) {
  context.reply.bulk(name);
  context.reply.integer(static_cast<std::int64_t>(number));
}

// How many entries the group has yet to get; none: nobody knows.
std::optional<std::uint64_t> lag_of(const StreamValue& stream, const StreamGroup& group) {
  const std::uint64_t added = stream.marks.added;
  if (added == 0 || stream.size() == 0) return 0;
  // What was removed before the group read it is not to come.
  if (std::max(group.last, stream.marks.max_deleted) < stream.first_id()) return stream.size();
  if (group.read != StreamGroup::kNotKnown && !stream.has_gap_from(group.last))
    return added - static_cast<std::uint64_t>(group.read);
  const auto read = stream.count_up_to(group.last);
  return read ? std::optional(added - *read) : std::nullopt;
}

// How far the group has read: three pairs of a map.
void reply_progress(CommandContext& context, const StreamValue& stream, const StreamGroup& group) {
  reply_field(context, "last-delivered-id", group.last.text());
  context.reply.bulk("entries-read");
  group.read == StreamGroup::kNotKnown ? context.reply.null() : context.reply.integer(group.read);
  context.reply.bulk("lag");
  const auto lag = lag_of(stream, group);
  lag ? context.reply.integer(static_cast<std::int64_t>(*lag)) : context.reply.null();
}

void reply_producers(CommandContext& context, const StreamProducers& producers) {
  const auto [names, entries] = producers.count_remembered(context.now);
  reply_field(context, "idmp-duration", producers.marks.seconds);
  reply_field(context, "idmp-maxsize", producers.marks.entries_per_producer_max);
  reply_field(context, "pids-tracked", names);
  reply_field(context, "iids-tracked", entries);
  reply_field(context, "iids-added", producers.marks.added);
  reply_field(context, "iids-duplicates", producers.marks.duplicates);
}

// Begins a map that has `more` pairs behind these. Older clients reject fields that they do not know, so only
// a stream that has producers shows theirs.
void reply_marks(CommandContext& context, const StreamValue& stream, std::size_t more) {
  context.reply.map(7 + (stream.producers() != nullptr ? 6 : 0) + more);
  reply_field(context, "length", stream.size());
  const std::size_t nodes = (stream.size() + 99) / 100;  // as Redis stores entries, a hundred to a node
  reply_field(context, "radix-tree-keys", nodes);
  reply_field(context, "radix-tree-nodes", nodes + 1);
  reply_field(context, "last-generated-id", stream.marks.last.text());
  reply_field(context, "max-deleted-entry-id", stream.marks.max_deleted.text());
  reply_field(context, "entries-added", stream.marks.added);
  reply_field(context, "recorded-first-entry-id", stream.first_id().text());
  if (stream.producers() != nullptr) reply_producers(context, *stream.producers());
}

// An array of the first ones; `limit` 0: of all.
template <typename Reply>
void reply_some(CommandContext& context, const ItemsById& items, std::size_t limit, Reply&& reply) {
  const std::size_t count = limit > 0 ? std::min(limit, items.size()) : items.size();
  context.reply.array(count);
  items.walk(0, ListEnd::kBack, count, [&reply](const ItemById& item) {
    reply(item);
    return true;
  });
}

void reply_whole_group(CommandContext& context, const StreamValue& stream, const std::string& name,
                       const StreamGroup& group, std::size_t limit) {
  context.reply.map(group.released() > 0 ? 8 : 7);
  reply_field(context, "name", name);
  reply_progress(context, stream, group);
  reply_field(context, "pel-count", group.pending().size());
  if (group.released() > 0) reply_field(context, "nacked-count", group.released());
  context.reply.bulk("pending");
  reply_some(context, group.pending(), limit, [&](const ItemById& item) {
    const PendingEntry entry = StreamGroup::read_pending(item);
    context.reply.array(4);
    reply_id(context, entry.id);
    context.reply.bulk(group.name_of(entry.consumer));
    context.reply.integer(entry.idle_since());
    context.reply.integer(static_cast<std::int64_t>(entry.deliveries));
  });
  context.reply.bulk("consumers");
  context.reply.array(group.consumers().size());
  for (const auto& [consumer, about] : group.consumers()) {
    if (context.reply.is_beyond_end()) return;
    context.reply.map(has_same_results(context) ? 5 : 4);
    reply_field(context, "name", consumer);
    reply_field(context, "seen-time", about.seen_at);
    if (has_same_results(context)) reply_field(context, "active-time", about.last_active());
    reply_field(context, "pel-count", about.pending.size());
    context.reply.bulk("pending");
    const std::vector<StreamId> ids = ids_of(about.pending, 0, limit > 0 ? limit : about.pending.size());
    context.reply.array(ids.size());
    visit_items_among(group.pending(), ids, [&](std::size_t /*index*/, const ItemById& item) {
      const PendingEntry entry = StreamGroup::read_pending(item);
      context.reply.array(3);
      reply_id(context, entry.id);
      context.reply.integer(entry.delivered_at);
      context.reply.integer(static_cast<std::int64_t>(entry.deliveries));
    });
  }
}

void reply_whole_stream(CommandContext& context, const StreamValue& stream, std::size_t limit) {
  reply_marks(context, stream, 2);
  context.reply.bulk("entries");
  reply_some(context, stream.entries(), limit,
             [&](const ItemById& entry) { reply_entry(context, stream, entry); });
  context.reply.bulk("groups");
  context.reply.array(stream.groups().size());
  for (const auto& [name, group] : stream.groups()) reply_whole_group(context, stream, name, *group, limit);
}

// The stream args[2]; null after replying that there is none.
const StreamValue* stream_argument(CommandContext& context, const Stream& stream) {
  if (reply_if_wrong_type(context, stream)) return nullptr;
  if (stream.exists()) return &stream.value();
  context.reply.error(errors::kNoSuchKey);
  return nullptr;
}

void reply_end(CommandContext& context, const StreamValue& stream, std::string_view name, bool is_first) {
  context.reply.bulk(name);
  if (stream.size() == 0) return context.reply.null();
  reply_entry(context, stream, stream.entries().at(is_first ? 0 : stream.size() - 1));
}

void xinfo_consumers(CommandContext& context) {
  const Stream stream(context.store, context.args[2], context.now, Use::kLook);
  const StreamValue* value = stream_argument(context, stream);
  if (value == nullptr) return;
  const StreamGroup* group = value->group(context.args[3]);
  if (group == nullptr) return reply_no_such_group(context, context.args[2], context.args[3]);
  context.reply.array(group->consumers().size());
  for (const auto& [name, consumer] : group->consumers()) {
    context.reply.map(has_same_results(context) ? 4 : 3);
    reply_field(context, "name", name);
    reply_field(context, "pending", consumer.pending.size());
    reply_field(context, "idle", std::max<std::int64_t>(context.now - consumer.seen_at, 0));
    if (!has_same_results(context)) continue;
    const UnixMs active = consumer.last_active();
    reply_field(
        context, "inactive",
        active == StreamConsumer::kNeverActive ? -1 : std::max<std::int64_t>(context.now - active, 0));
  }
}

void xinfo_groups(CommandContext& context) {
  const Stream stream(context.store, context.args[2], context.now, Use::kLook);
  const StreamValue* value = stream_argument(context, stream);
  if (value == nullptr) return;
  context.reply.array(value->groups().size());
  for (const auto& [name, group] : value->groups()) {
    context.reply.map(6);
    reply_field(context, "name", name);
    reply_field(context, "consumers", group->consumers().size());
    reply_field(context, "pending", group->pending().size());
    reply_progress(context, *value, *group);
  }
}

void xinfo_stream(CommandContext& context) {
  const auto args = context.args;
  const Stream stream(context.store, args[2], context.now, Use::kLook);
  const StreamValue* value = stream_argument(context, stream);
  if (value == nullptr) return;
  if (args.size() > 3) {
    constexpr std::int64_t kShown = 10;
    std::optional<std::int64_t> count = kShown;
    if (!equals_ignore_case(args[3], "full") || args.size() == 5 || args.size() > 6 ||
        (args.size() == 6 && !equals_ignore_case(args[4], "count")))
      return reply_bad_subcommand(context, "XINFO");
    if (args.size() == 6) count = integer_argument(context, args[5]);
    if (!count) return;
    return reply_whole_stream(context, *value, static_cast<std::size_t>(*count < 0 ? kShown : *count));
  }
  reply_marks(context, *value, 3);
  reply_field(context, "groups", value->groups().size());
  reply_end(context, *value, "first-entry", /*is_first=*/true);
  reply_end(context, *value, "last-entry", /*is_first=*/false);
}

}  // namespace

constinit const HandlerTable kStreamInfoHandlers = {
    {CommandId::kXinfoConsumers, xinfo_consumers},
    {CommandId::kXinfoGroups, xinfo_groups},
    {CommandId::kXinfoStream, xinfo_stream},
};

}  // namespace ringhold::handlers
