// Consumer groups of streams: XGROUP and XACK.

#include <algorithm>
#include <vector>

#include "common/base/text.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/commands/stream_arguments.h"

namespace ringhold::handlers {

namespace {

using streams::Stream;

constexpr std::string_view kNoStream =
    "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the "
    "MKSTREAM option to create an empty stream automatically.";

struct GroupOptions {
  bool makes_stream = false;
  std::int64_t read = StreamGroup::kNotKnown;
};

// From args[5] on. Empty after replying with an error.
std::optional<GroupOptions> group_options(CommandContext& context, bool may_make) {
  const auto args = context.args;
  GroupOptions options;
  for (std::size_t i = 5; i < args.size(); ++i) {
    if (may_make && equals_ignore_case(args[i], "mkstream")) {
      options.makes_stream = true;
    } else if (equals_ignore_case(args[i], "entriesread") && i + 1 < args.size()) {
      const auto read = integer_argument(context, args[++i]);
      if (!read) return std::nullopt;
      options.read = *read;
      if (*read < 0 && *read != StreamGroup::kNotKnown)
        return refuse(context, "ERR value for ENTRIESREAD must be positive or -1");
    } else {
      reply_bad_subcommand(context, "XGROUP");
      return std::nullopt;
    }
  }
  return options;
}

// The one that a group is to begin behind, $ being the last one. Empty after replying with an error.
std::optional<StreamId> start_id(CommandContext& context, const Stream& stream, bool may_be_bound) {
  const std::string_view text = context.args[4];
  if (text == "$") return stream.exists() ? stream.value().marks.last : StreamId();
  const auto id = may_be_bound ? parse_stream_bound(text) : parse_stream_id(text);
  if (!id) context.reply.error(errors::kStreamId);
  return id;
}

// The group args[3] of the stream args[2]; null after replying that there is none.
StreamGroup* group_argument(CommandContext& context, const Stream& stream) {
  if (reply_if_wrong_type(context, stream)) return nullptr;
  if (!stream.exists()) {
    context.reply.error(kNoStream);
    return nullptr;
  }
  StreamGroup* group = stream.value().group(context.args[3]);
  if (group == nullptr) reply_no_such_group(context, context.args[2], context.args[3]);
  return group;
}

void xack(CommandContext& context) {
  const auto args = context.args;
  Stream stream(context.store, args[1], context.now, Use::kRead);
  if (reply_if_wrong_type(context, stream)) return;
  StreamGroup* group = stream.exists() ? stream.value().group(args[2]) : nullptr;
  if (group == nullptr) return context.reply.integer(0);
  std::vector<StreamId> ids;
  for (const std::string_view text : args.subspan(3)) {
    const auto id = stream_id_argument(context, text);
    if (!id) return;
    if (group->pending().find(*id)) ids.push_back(*id);
  }
  if (ids.empty()) return context.reply.integer(0);
  context.reply.integer(stream.edit([&](CountedHeap& heap, StreamValue&) {
    return std::count_if(ids.begin(), ids.end(),
                         [&](const StreamId& id) { return group->remove_pending(heap, id); });
  }));
}

void xgroup_create(CommandContext& context) {
  const auto args = context.args;
  const auto options = group_options(context, /*may_make=*/true);
  if (!options) return;
  Stream stream(context.store, args[2], context.now, Use::kWrite);
  if (reply_if_wrong_type(context, stream)) return;
  if (!stream.exists() && !options->makes_stream) return context.reply.error(kNoStream);
  const auto last = start_id(context, stream, /*may_be_bound=*/false);
  if (!last) return;
  if (stream.exists() && stream.value().group(args[3]) != nullptr)
    return context.reply.error("BUSYGROUP Consumer Group name already exists");
  if (!stream.exists()) stream.create();
  stream.edit([&](CountedHeap& heap, StreamValue& value) {
    StreamGroup& group = *value.add_group(heap, args[3]);
    group.last = *last;
    group.read = options->read;
  });
  context.reply.ok();
}

void xgroup_createconsumer(CommandContext& context) {
  const auto args = context.args;
  Stream stream(context.store, args[2], context.now, Use::kWrite);
  StreamGroup* group = group_argument(context, stream);
  if (group == nullptr) return;
  if (group->consumer(args[4]) != nullptr) return context.reply.integer(0);
  stream.edit([&](CountedHeap& heap, StreamValue& value) {
    add_idle_consumer(context, heap, value, *group, args[4]);
  });
  context.reply.integer(1);
}

void xgroup_delconsumer(CommandContext& context) {
  const auto args = context.args;
  Stream stream(context.store, args[2], context.now, Use::kWrite);
  StreamGroup* group = group_argument(context, stream);
  if (group == nullptr) return;
  const StreamConsumer* consumer = group->consumer(args[4]);
  if (consumer == nullptr) return context.reply.integer(0);
  context.reply.integer(static_cast<std::int64_t>(consumer->pending.size()));
  stream.edit([&](CountedHeap& heap, StreamValue&) { group->remove_consumer(heap, args[4]); });
}

void xgroup_destroy(CommandContext& context) {
  const auto args = context.args;
  Stream stream(context.store, args[2], context.now, Use::kWrite);
  if (reply_if_wrong_type(context, stream)) return;
  if (!stream.exists()) return context.reply.error(kNoStream);
  if (stream.value().group(args[3]) == nullptr) return context.reply.integer(0);
  stream.edit([&](CountedHeap& heap, StreamValue& value) { value.remove_group(heap, args[3]); });
  stream.tell_waiting();
  context.reply.integer(1);
}

void xgroup_setid(CommandContext& context) {
  const auto args = context.args;
  const auto options = group_options(context, /*may_make=*/false);
  if (!options) return;
  Stream stream(context.store, args[2], context.now, Use::kWrite);
  StreamGroup* group = group_argument(context, stream);
  if (group == nullptr) return;
  const auto last = start_id(context, stream, /*may_be_bound=*/true);
  if (!last) return;
  stream.edit([&](CountedHeap&, StreamValue&) {
    group->last = *last;
    group->read = options->read;
  });
  stream.tell_waiting();
  context.reply.ok();
}

}  // namespace

constinit const HandlerTable kStreamGroupsHandlers = {
    {CommandId::kXack, xack},
    {CommandId::kXgroupCreate, xgroup_create},
    {CommandId::kXgroupCreateconsumer, xgroup_createconsumer},
    {CommandId::kXgroupDelconsumer, xgroup_delconsumer},
    {CommandId::kXgroupDestroy, xgroup_destroy},
    {CommandId::kXgroupSetid, xgroup_setid},
};

}  // namespace ringhold::handlers
