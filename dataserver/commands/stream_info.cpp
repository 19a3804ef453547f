// XINFO: what is known of a stream, its groups and their consumers.
#include <algorithm>

#include "common/base/text.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/commands/stream_arguments.h"

namespace ringhold::handlers {

namespace {

using streams::Stream;

void reply_optional(CommandContext& context, std::optional<std::uint64_t> value) {
  value ? context.reply.integer(static_cast<std::int64_t>(*value)) : context.reply.null();
}

void reply_read(CommandContext& context, const StreamGroup& group) {
  group.read == StreamGroup::kNotKnown ? context.reply.null() : context.reply.integer(group.read);
}

// How many entries the group has yet to get; none: nobody knows.
std::optional<std::uint64_t> lag_of(const StreamValue& stream, const StreamGroup& group) {
  const std::uint64_t added = stream.marks.added;
  if (added == 0) return 0;
  if (group.read != StreamGroup::kNotKnown && !stream.has_gap_from(group.last))
    return added - static_cast<std::uint64_t>(group.read);
  const auto read = stream.count_up_to(group.last);
  return read ? std::optional(added - *read) : std::nullopt;
}

// As Redis stores them, a hundred to a node.
void reply_tree(CommandContext& context, std::size_t entries) {
  const auto nodes = static_cast<std::int64_t>((entries + 99) / 100);
  context.reply.bulk("radix-tree-keys");
  context.reply.integer(nodes);
  context.reply.bulk("radix-tree-nodes");
  context.reply.integer(nodes + 1);
}

void reply_marks(CommandContext& context, const StreamValue& stream) {
  context.reply.bulk("length");
  context.reply.integer(static_cast<std::int64_t>(stream.size()));
  reply_tree(context, stream.size());
  context.reply.bulk("last-generated-id");
  reply_id(context, stream.marks.last);
  context.reply.bulk("max-deleted-entry-id");
  reply_id(context, stream.marks.max_deleted);
  context.reply.bulk("entries-added");
  context.reply.integer(static_cast<std::int64_t>(stream.marks.added));
  context.reply.bulk("recorded-first-entry-id");
  reply_id(context, stream.first_id());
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
  context.reply.map(7);
  context.reply.bulk("name");
  context.reply.bulk(name);
  context.reply.bulk("last-delivered-id");
  reply_id(context, group.last);
  context.reply.bulk("entries-read");
  reply_read(context, group);
  context.reply.bulk("lag");
  reply_optional(context, lag_of(stream, group));
  context.reply.bulk("pel-count");
  context.reply.integer(static_cast<std::int64_t>(group.pending().size()));
  context.reply.bulk("pending");
  reply_some(context, group.pending(), limit, [&](const ItemById& item) {
    const PendingEntry entry = StreamGroup::read_pending(item);
    context.reply.array(4);
    reply_id(context, entry.id);
    context.reply.bulk(group.name_of(entry.consumer));
    context.reply.integer(entry.delivered_at);
    context.reply.integer(static_cast<std::int64_t>(entry.deliveries));
  });
  context.reply.bulk("consumers");
  context.reply.array(group.consumers().size());
  for (const auto& [consumer, about] : group.consumers()) {
    context.reply.map(4);
    context.reply.bulk("name");
    context.reply.bulk(consumer);
    context.reply.bulk("seen-time");
    context.reply.integer(about.seen_at);
    context.reply.bulk("pel-count");
    context.reply.integer(static_cast<std::int64_t>(about.pending.size()));
    context.reply.bulk("pending");
    reply_some(context, about.pending, limit, [&](const ItemById& item) {
      const PendingEntry entry = *group.find_pending(item.id);
      context.reply.array(3);
      reply_id(context, entry.id);
      context.reply.integer(entry.delivered_at);
      context.reply.integer(static_cast<std::int64_t>(entry.deliveries));
    });
  }
}

void reply_whole_stream(CommandContext& context, const StreamValue& stream, std::size_t limit) {
  context.reply.map(9);
  reply_marks(context, stream);
  context.reply.bulk("entries");
  reply_some(context, stream.entries(), limit,
             [&context](const ItemById& entry) { reply_entry(context, entry); });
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
  reply_entry(context, stream.entries().at(is_first ? 0 : stream.size() - 1));
}

void xinfo_consumers(CommandContext& context) {
  const Stream stream(context.store, context.args[2], context.now, Use::kLook);
  const StreamValue* value = stream_argument(context, stream);
  if (value == nullptr) return;
  const StreamGroup* group = value->group(context.args[3]);
  if (group == nullptr) return reply_no_such_group(context, context.args[2], context.args[3]);
  context.reply.array(group->consumers().size());
  for (const auto& [name, consumer] : group->consumers()) {
    context.reply.map(3);
    context.reply.bulk("name");
    context.reply.bulk(name);
    context.reply.bulk("pending");
    context.reply.integer(static_cast<std::int64_t>(consumer.pending.size()));
    context.reply.bulk("idle");
    context.reply.integer(std::max<std::int64_t>(context.now - consumer.seen_at, 0));
  }
}

void xinfo_groups(CommandContext& context) {
  const Stream stream(context.store, context.args[2], context.now, Use::kLook);
  const StreamValue* value = stream_argument(context, stream);
  if (value == nullptr) return;
  context.reply.array(value->groups().size());
  for (const auto& [name, group] : value->groups()) {
    context.reply.map(6);
    context.reply.bulk("name");
    context.reply.bulk(name);
    context.reply.bulk("consumers");
    context.reply.integer(static_cast<std::int64_t>(group->consumers().size()));
    context.reply.bulk("pending");
    context.reply.integer(static_cast<std::int64_t>(group->pending().size()));
    context.reply.bulk("last-delivered-id");
    reply_id(context, group->last);
    context.reply.bulk("entries-read");
    reply_read(context, *group);
    context.reply.bulk("lag");
    reply_optional(context, lag_of(*value, *group));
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
  context.reply.map(10);
  reply_marks(context, *value);
  context.reply.bulk("groups");
  context.reply.integer(static_cast<std::int64_t>(value->groups().size()));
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
