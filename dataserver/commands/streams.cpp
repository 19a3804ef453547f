// Commands on the entries of a stream: XADD, XLEN, XRANGE, XREVRANGE, XSETID, XTRIM.
#include <algorithm>

#include "common/base/bug.h"
#include "common/base/text.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/bounded_reply.h"
#include "dataserver/commands/command_events.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/commands/stream_arguments.h"
#include "dataserver/commands/stream_idempotence.h"
#include "dataserver/store/types/stream/stream_references.h"

namespace ringhold::handlers {

namespace {

using streams::Stream;

// --- MAXLEN, MINID ---

// Returns how many entries have gone. With ~, they go in whole nodes, or with the last one.
std::uint64_t cut_by(const CommandContext& context, Stream& stream, const StreamTrim& trim) {
  const ItemsById& entries = stream.value().entries();
  const std::uint64_t step = trim.is_about ? context.store.options().encoding.stream_entries : 1;
  const std::uint64_t limit = trim.limit.value_or(trim.is_about ? 100 * step : 0);
  std::uint64_t count = 0;
  if (trim.length && entries.size() > *trim.length) count = entries.size() - *trim.length;
  if (trim.first) count = entries.count_before(*trim.first);
  const std::size_t candidates = trim.first ? count : entries.size();
  if (limit > 0) count = std::min(count, limit);
  if (trim.references == GroupReferences::kRespect)
    return streams::cut_unneeded(stream, {.among_first = candidates, .count_max = count});
  if (trim.references == GroupReferences::kDelete) {
    streams::forget_first_pending(stream, count);
  } else if (count < entries.size()) {
    count = trim.is_about && has_same_results(context) ? stream.value().count_in_whole_nodes(count, step)
                                                       : count - count % step;
  }
  if (count > 0) stream.cut(count);
  return count;
}

// --- XADD ---

// None: it would not be larger than the last one.
std::optional<StreamId> next_id(const WantedId& wanted, const StreamId& last, UnixMs now) {
  std::optional<StreamId> id;
  if (wanted.number) {
    id = StreamId{*wanted.ms, *wanted.number};
  } else if (wanted.ms) {
    id = *wanted.ms == last.ms ? last.next() : StreamId{*wanted.ms, 0};
    if (id && id->ms != *wanted.ms) return std::nullopt;
  } else {
    const auto ms = static_cast<std::uint64_t>(now);
    if (broken("id-goes-back") && ms < last.ms) return StreamId{ms, 0};
    id = ms > last.ms ? StreamId{ms, 0} : last.next();
  }
  return id && *id > last ? id : std::nullopt;
}

// --- XRANGE, XREVRANGE ---

void reply_range(CommandContext& context, std::string_view first, std::string_view last, ListEnd towards) {
  const auto range = stream_range(context, first, last);
  if (!range) return;
  const auto args = context.args;
  std::int64_t count = -1;
  for (std::size_t i = 4; i < args.size(); i += 2) {
    if (!equals_ignore_case(args[i], "count") || i + 1 == args.size())
      return context.reply.error(errors::kSyntax);
    const auto given = integer_argument(context, args[i + 1]);
    if (!given) return;
    count = std::max<std::int64_t>(*given, 0);
  }
  const Stream stream(context.store, args[1], context.now, Use::kRead);
  if (!stream.exists()) return context.reply.array(0);
  if (reply_if_wrong_type(context, stream)) return;
  if (count == 0) return context.reply.null_array();
  const ItemsById& entries = stream.value().entries();
  const std::size_t from = entries.count_before(range->first);
  const std::size_t end = entries.count_through(range->last);
  std::size_t left = end > from ? end - from : 0;
  if (count > 0) left = std::min(left, static_cast<std::size_t>(count));
  BoundedReply bound(context.reply);
  context.reply.array(left);
  entries.walk(towards == ListEnd::kBack ? from : end - 1, towards, left, [&](const ItemById& entry) {
    reply_entry(context, stream.value(), entry);
    return !bound.is_over();
  });
}

void xadd(CommandContext& context) {
  const auto add = parse_stream_add(context.args, /*is_add=*/true, context.store.level());
  if (reply_if_invalid(context, add)) return;
  Stream stream(context.store, context.args[1], context.now, Use::kWrite);
  if (reply_if_wrong_type(context, stream)) return;
  if (!stream.exists() && !add->makes_stream) return context.reply.null();
  std::optional<Idempotence> names = add->idempotence;
  const std::string automatic = names && names->name.empty() ? automatic_name(add->fields) : std::string();
  if (names) {
    if (names->name.empty()) names->name = automatic;
    if (const auto first = find_duplicate(stream, names->producer, names->name, context.now))
      return reply_id(context, *first);
    if (!can_remember(context, stream, names->producer)) return;
  }
  const StreamId last = stream.exists() ? stream.value().marks.last : StreamId();
  if (last == kLastStreamId)
    return context.reply.error("ERR The stream has exhausted the last possible ID, unable to add more items");
  const auto id = next_id(add->id, last, context.now);
  if (!id)
    return context.reply.error(
        "ERR The ID specified in XADD is equal or smaller than the target stream top item");
  if (!stream.exists()) stream.create();
  stream.add(*id, add->fields);
  if (names) remember_produced(stream, {names->producer, names->name, *id}, context.now);
  reply_id(context, *id);
  tell_key_event(context, "xadd", KeyEventClass::kStream, context.args[1]);
  if (cut_by(context, stream, add->trim) > 0)
    tell_key_event(context, "xtrim", KeyEventClass::kStream, context.args[1]);
}

void xlen(CommandContext& context) {
  const Stream stream(context.store, context.args[1], context.now, Use::kRead);
  if (!stream.exists()) return context.reply.integer(0);
  if (!reply_if_wrong_type(context, stream))
    context.reply.integer(static_cast<std::int64_t>(stream.value().size()));
}

void xrange(CommandContext& context) {
  reply_range(context, context.args[2], context.args[3], ListEnd::kBack);
}

void xrevrange(CommandContext& context) {
  reply_range(context, context.args[3], context.args[2], ListEnd::kFront);
}

void xsetid(CommandContext& context) {
  const auto args = context.args;
  const auto last = stream_id_argument(context, args[2]);
  if (!last) return;
  std::optional<std::int64_t> added;
  StreamId max_deleted;
  for (std::size_t i = 3; i < args.size(); i += 2) {
    const bool has_more = i + 1 < args.size();
    if (has_more && equals_ignore_case(args[i], "entriesadded")) {
      added = integer_argument(context, args[i + 1]);
      if (!added) return;
      if (*added < 0) return context.reply.error("ERR entries_added must be positive");
    } else if (has_more && equals_ignore_case(args[i], "maxdeletedid")) {
      const auto given = stream_id_argument(context, args[i + 1]);
      if (!given) return;
      if (*last < *given)
        return context.reply.error(
            "ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id");
      max_deleted = *given;
    } else {
      return context.reply.error(errors::kSyntax);
    }
  }
  Stream stream(context.store, args[1], context.now, Use::kWrite);
  if (!stream.exists()) return context.reply.error(errors::kNoSuchKey);
  if (reply_if_wrong_type(context, stream)) return;
  const StreamValue& value = stream.value();
  if (*last < value.marks.max_deleted && has_redis74_results(context) && !context.is_imported)
    return context.reply.error("ERR The ID specified in XSETID is smaller than current max_deleted_entry_id");
  if (value.size() > 0 && *last < value.top_id())
    return context.reply.error("ERR The ID specified in XSETID is smaller than the target stream top item");
  if (value.size() > 0 && added && static_cast<std::uint64_t>(*added) < value.size())
    return context.reply.error(
        "ERR The entries_added specified in XSETID is smaller than the target stream length");
  stream.edit([&](CountedHeap&, StreamValue& changed) {
    changed.marks.last = *last;
    if (added) changed.marks.added = static_cast<std::uint64_t>(*added);
    if (!max_deleted.is_zero()) changed.marks.max_deleted = max_deleted;
  });
  context.reply.ok();
}

void xtrim(CommandContext& context) {
  const auto options = parse_stream_add(context.args, /*is_add=*/false, context.store.level());
  if (reply_if_invalid(context, options)) return;
  Stream stream(context.store, context.args[1], context.now, Use::kWrite);
  if (!stream.exists()) return context.reply.integer(0);
  if (!reply_if_wrong_type(context, stream))
    context.reply.integer(static_cast<std::int64_t>(cut_by(context, stream, options->trim)));
}

}  // namespace

constinit const HandlerTable kStreamsHandlers = {
    {CommandId::kXadd, xadd},           {CommandId::kXlen, xlen},     {CommandId::kXrange, xrange},
    {CommandId::kXrevrange, xrevrange}, {CommandId::kXsetid, xsetid}, {CommandId::kXtrim, xtrim},
};

}  // namespace ringhold::handlers
