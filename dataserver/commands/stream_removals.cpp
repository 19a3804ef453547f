// Commands that remove entries of a stream by their IDs: XDEL, XDELEX, XACKDEL.
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/text.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/command_events.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/commands/stream_arguments.h"
#include "dataserver/store/types/stream/stream_references.h"

namespace ringhold::handlers {

namespace {

using streams::IdSet;
using streams::Stream;

// The codes that XDELEX and XACKDEL return for each ID.
constexpr std::int64_t kEntryUnknown = -1;
constexpr std::int64_t kEntryRemoved = 1;
constexpr std::int64_t kEntryNeeded = 2;

// Parses stream IDs. Returns nullopt after replying with an error.
std::optional<std::vector<StreamId>> entry_ids(CommandContext& context,
                                               std::span<const std::string_view> words) {
  std::vector<StreamId> ids;
  for (const std::string_view word : words) {
    const auto id = stream_id_argument(context, word);
    if (!id) return std::nullopt;
    ids.push_back(*id);
  }
  return ids;
}

struct EntryRemoval {
  std::optional<GroupReferences> references;
  std::span<const std::string_view> ids;
};

// Parses `[KEEPREF | DELREF | ACKED] IDS numids id ...`, whose two parts may come in either order. Returns
// nullopt after replying with an error.
std::optional<EntryRemoval> parse_entry_removal(CommandContext& context,
                                                std::span<const std::string_view> words) {
  EntryRemoval removal;
  while (!words.empty()) {
    if (const auto references = group_references_named(words[0]); references && !removal.references) {
      removal.references = references;
      words = words.subspan(1);
      continue;
    }
    if (!equals_ignore_case(words[0], "ids") || words.size() == 1) return refuse(context, errors::kSyntax);
    const std::int64_t count = parse_int64(words[1]).value_or(0);
    if (count < 1) return refuse(context, "ERR Number of IDs must be a positive integer");
    if (static_cast<std::uint64_t>(count) > words.size() - 2)
      return refuse(context, "ERR The `numids` parameter must match the number of arguments");
    removal.ids = words.subspan(2, static_cast<std::size_t>(count));
    words = words.subspan(2 + removal.ids.size());
  }
  return removal;
}

void reply_all_unknown(CommandContext& context, const EntryRemoval& removal) {
  context.reply.array(removal.ids.size());
  for (std::size_t i = 0; i < removal.ids.size(); ++i) context.reply.integer(kEntryUnknown);
}

struct RemovedEntries {
  IdSet removed;
  IdSet needed;
};

RemovedEntries remove_as_asked(CommandContext& context, Stream& stream, const EntryRemoval& removal,
                               IdSet ids) {
  RemovedEntries outcome;
  if (removal.references == GroupReferences::kDelete) streams::forget_pending(stream, ids);
  if (removal.references == GroupReferences::kRespect)
    outcome.needed = streams::still_needed(stream.value(), ids);
  for (const StreamId& id : outcome.needed) ids.erase(id);
  outcome.removed = streams::remove_entries(stream, std::move(ids));
  if (!outcome.removed.empty()) tell_key_event(context, "xdel", KeyEventClass::kStream, context.args[1]);
  return outcome;
}

void xackdel(CommandContext& context) {
  Stream stream(context.store, context.args[1], context.now, Use::kWrite);
  if (reply_if_wrong_type(context, stream)) return;
  const auto removal = parse_entry_removal(context, context.args.subspan(3));
  if (!removal) return;
  StreamGroup* group = stream.exists() ? stream.value().group(context.args[2]) : nullptr;
  if (group == nullptr) return reply_all_unknown(context, *removal);
  const auto ids = entry_ids(context, removal->ids);
  if (!ids) return;
  IdSet pending(ids->begin(), ids->end());
  std::erase_if(pending, [group](const StreamId& id) { return !group->pending().find(id); });
  if (pending.empty()) return reply_all_unknown(context, *removal);
  stream.edit([&](CountedHeap& heap, StreamValue&) {
    for (const StreamId& id : pending) group->remove_pending(heap, id);
  });
  const IdSet needed = remove_as_asked(context, stream, *removal, pending).needed;
  context.reply.array(ids->size());
  for (const StreamId& id : *ids) {
    const std::int64_t if_pending = needed.contains(id) ? kEntryNeeded : kEntryRemoved;
    context.reply.integer(pending.erase(id) > 0 ? if_pending : kEntryUnknown);
  }
}

void xdel(CommandContext& context) {
  Stream stream(context.store, context.args[1], context.now, Use::kWrite);
  if (!stream.exists()) return context.reply.integer(0);
  if (reply_if_wrong_type(context, stream)) return;
  const auto ids = entry_ids(context, context.args.subspan(2));
  if (!ids) return;
  const IdSet removed = streams::remove_entries(stream, IdSet(ids->begin(), ids->end()));
  context.reply.integer(static_cast<std::int64_t>(removed.size()));
}

void xdelex(CommandContext& context) {
  Stream stream(context.store, context.args[1], context.now, Use::kWrite);
  if (reply_if_wrong_type(context, stream)) return;
  const auto removal = parse_entry_removal(context, context.args.subspan(2));
  if (!removal) return;
  if (!stream.exists()) return reply_all_unknown(context, *removal);
  const auto ids = entry_ids(context, removal->ids);
  if (!ids) return;
  RemovedEntries outcome = remove_as_asked(context, stream, *removal, IdSet(ids->begin(), ids->end()));
  context.reply.array(ids->size());
  for (const StreamId& id : *ids) {
    const std::int64_t if_left = outcome.needed.contains(id) ? kEntryNeeded : kEntryUnknown;
    context.reply.integer(outcome.removed.erase(id) > 0 ? kEntryRemoved : if_left);
  }
}

}  // namespace

constinit const HandlerTable kStreamRemovalsHandlers = {
    {CommandId::kXackdel, xackdel},
    {CommandId::kXdel, xdel},
    {CommandId::kXdelex, xdelex},
};

}  // namespace ringhold::handlers
