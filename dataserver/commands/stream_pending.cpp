// What consumers of a stream have got and not acknowledged: XPENDING, XCLAIM and XAUTOCLAIM.
#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <limits>
#include <string>
#include <vector>

#include "common/base/text.h"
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

// Pending entries are looked up many at a time. Each round takes as many as all rounds before it, up to this.
constexpr std::size_t kRoundIdsMax = 4096;

// The group args[2] of the stream args[1]; null after replying that there is none.
StreamGroup* pending_group(CommandContext& context, const Stream& stream) {
  if (reply_if_wrong_type(context, stream)) return nullptr;
  StreamGroup* group = stream.exists() ? stream.value().group(context.args[2]) : nullptr;
  if (group == nullptr) reply_no_group(context, context.args[1], context.args[2]);
  return group;
}

std::int64_t idle_ms(const CommandContext& context, const PendingEntry& entry) {
  return entry.is_released() ? -1 : std::max<std::int64_t>(context.now - entry.delivered_at, 0);
}

// --- XPENDING ---

void reply_summary(CommandContext& context, const StreamGroup& group) {
  const ItemsById& pending = group.pending();
  context.reply.array(4);
  context.reply.integer(static_cast<std::int64_t>(pending.size()));
  if (pending.empty()) {
    context.reply.null();
    context.reply.null();
    return context.reply.null_array();
  }
  reply_id(context, pending.at(0).id);
  reply_id(context, pending.at(pending.size() - 1).id);
  const auto has_some = [](const auto& consumer) { return !consumer.second.pending.empty(); };
  const auto& consumers = group.consumers();
  context.reply.array(static_cast<std::size_t>(std::count_if(consumers.begin(), consumers.end(), has_some)));
  for (const auto& consumer : consumers) {
    if (!has_some(consumer)) continue;
    context.reply.array(2);
    context.reply.bulk(consumer.first);
    context.reply.bulk(std::to_string(consumer.second.pending.size()));
  }
}

struct PendingArguments {
  std::int64_t idle_min = 0;
  StreamRange range;
  std::size_t count = 0;
  std::optional<std::string_view> consumer;
};

// [IDLE ms] start end count [consumer]. Empty after replying with an error.
std::optional<PendingArguments> pending_arguments(CommandContext& context) {
  const auto args = context.args;
  PendingArguments parsed;
  std::size_t at = 3;
  const bool has_idle = args.size() > 5 && equals_ignore_case(args[3], "idle");
  if (args.size() < 6 || args.size() > 9) return refuse(context, errors::kSyntax);
  if (has_idle) {
    const auto idle = integer_argument(context, args[4]);
    if (!idle) return std::nullopt;
    parsed.idle_min = *idle;
    at = 5;
  }
  if (args.size() < at + 3) return refuse(context, errors::kSyntax);
  const auto count = integer_argument(context, args[at + 2]);
  if (!count) return std::nullopt;
  parsed.count = static_cast<std::size_t>(std::max<std::int64_t>(*count, 0));
  const auto range = stream_range(context, args[at], args[at + 1]);
  if (!range) return std::nullopt;
  parsed.range = *range;
  if (at + 3 < args.size()) parsed.consumer = args[at + 3];
  return parsed;
}

// `listed` is the group's pending entries, or a consumer's part of them, which has only their IDs.
std::deque<PendingEntry> select_pending(const CommandContext& context, const StreamGroup& group,
                                        const ItemsById& listed, const PendingArguments& arguments) {
  // One more would make the reply too large.
  constexpr std::size_t kEntryReplyBytesMin = 27;
  const std::size_t wanted = std::min(arguments.count, reply_bytes_left(context) / kEntryReplyBytesMin + 1);
  std::deque<PendingEntry> found;
  const std::size_t first = listed.count_before(arguments.range.first);
  const std::size_t end = listed.count_through(arguments.range.last);
  for (std::size_t at = first; at < end && found.size() < wanted;) {
    const std::size_t count = std::min({std::max(at - first, wanted), kRoundIdsMax, end - at});
    const std::vector<StreamId> ids = ids_of(listed, at, count);
    at += count;
    visit_items_among(group.pending(), ids, [&](std::size_t /*index*/, const ItemById& item) {
      const PendingEntry entry = StreamGroup::read_pending(item);
      if (found.size() < wanted && entry.is_idle_for(arguments.idle_min, context.now)) found.push_back(entry);
    });
  }
  return found;
}

// --- XCLAIM, XAUTOCLAIM ---

struct ClaimOptions {
  std::int64_t idle_min = 0;
  bool is_brief = false;  // JUSTID
  // XCLAIM
  std::vector<StreamId> ids;
  bool makes = false;  // FORCE: those that are not pending, too
  std::optional<UnixMs> delivered_at;
  std::optional<std::uint64_t> deliveries;
  StreamId last;
  // XAUTOCLAIM
  StreamId first;
  std::size_t count = 100;
};

// The group, its consumer and the reply of one command that claims entries.
class Claim {
 public:
  Claim(CommandContext& context, const ClaimOptions& options, CountedHeap& heap, StreamValue& stream,
        StreamGroup& group)
      : context_(context), options_(options), heap_(heap), stream_(stream), group_(group) {
    if (has_same_results(context)) consumer();
    group.record_attempt(context.args[3], context.now);
  }

  // False: there is no such entry any more, and so it is not pending either.
  bool exists(const StreamId& id) {
    if (stream_.entries().find(id)) return true;
    group_.remove_pending(heap_, id);
    return false;
  }
  // None: it has been with its consumer for too short a time. It is of `had`.
  bool take(const StreamId& id, const std::optional<PendingEntry>& had) {
    if (had && !had->is_idle_for(options_.idle_min, context_.now)) return false;
    PendingEntry entry = had ? *had : PendingEntry{.id = id};
    entry.consumer = consumer().number;
    group_.set_seen_at(entry.consumer, context_.now);
    if (has_same_results(context_)) stream_.set_active_at(group_, entry.consumer, context_.now);
    const UnixMs given = options_.delivered_at.value_or(context_.now);
    entry.delivered_at = given < 0 || given > context_.now ? context_.now : given;
    if (options_.deliveries) {
      entry.deliveries = *options_.deliveries;
    } else if (!options_.is_brief) {
      entry.deliveries = delivered_again(context_, entry.deliveries);
    }
    group_.put_pending(heap_, entry);
    taken_.push_back(id);
    return true;
  }

  void reply() const {
    context_.reply.array(taken_.size());
    for (const StreamId& id : taken_) {
      options_.is_brief ? reply_id(context_, id)
                        : reply_entry(context_, stream_, stream_.entries().at(*stream_.entries().find(id)));
    }
  }

 private:
  const StreamConsumer& consumer() {
    return consumer_to_serve(context_, heap_, stream_, group_, context_.args[1], context_.args[3]);
  }

  CommandContext& context_;
  const ClaimOptions& options_;
  CountedHeap& heap_;
  StreamValue& stream_;
  StreamGroup& group_;
  std::vector<StreamId> taken_;
};

// The least idle time, at args[4]. Empty after replying with an error.
std::optional<std::int64_t> idle_argument(CommandContext& context, std::string_view command) {
  const auto idle = bounded_argument(context, context.args[4], std::numeric_limits<std::int64_t>::min(),
                                     fmt::format("ERR Invalid min-idle-time argument for {}", command));
  return idle ? std::optional(std::max<std::int64_t>(*idle, 0)) : std::nullopt;
}

// A word with a number behind it, from `at` on. Empty after replying with an error.
std::optional<std::int64_t> claim_number(CommandContext& context, std::size_t at, std::string_view option) {
  return bounded_argument(context, context.args[at], std::numeric_limits<std::int64_t>::min(),
                          fmt::format("ERR Invalid {} option argument for XCLAIM", option));
}

// False after replying with an error.
bool take_claim_option(CommandContext& context, std::size_t& at, ClaimOptions& options) {
  const auto args = context.args;
  const std::string_view word = args[at];
  const bool has_more = at + 1 < args.size();
  if (equals_ignore_case(word, "force")) {
    options.makes = true;
  } else if (equals_ignore_case(word, "justid")) {
    options.is_brief = true;
  } else if (equals_ignore_case(word, "idle") && has_more) {
    const auto idle = claim_number(context, ++at, "IDLE");
    if (!idle) return false;
    options.delivered_at = context.now - std::max<std::int64_t>(*idle, 0);
  } else if (equals_ignore_case(word, "time") && has_more) {
    const auto time = claim_number(context, ++at, "TIME");
    if (!time) return false;
    options.delivered_at = *time;
  } else if (equals_ignore_case(word, "retrycount") && has_more) {
    const auto count = claim_number(context, ++at, "RETRYCOUNT");
    if (!count) return false;
    if (*count >= 0) options.deliveries = static_cast<std::uint64_t>(*count);
  } else if (equals_ignore_case(word, "lastid") && has_more) {
    const auto last = stream_id_argument(context, args[++at]);
    if (!last) return false;
    options.last = *last;
  } else {
    return fail(context, fmt::format("ERR Unrecognized XCLAIM option '{}'", until_nul(word)));
  }
  return true;
}

// From args[4] on. Empty after replying with an error.
std::optional<ClaimOptions> claim_options(CommandContext& context) {
  const auto args = context.args;
  ClaimOptions options;
  const auto idle = idle_argument(context, "XCLAIM");
  if (!idle) return std::nullopt;
  options.idle_min = *idle;
  std::size_t at = 5;
  for (; at < args.size(); ++at) {
    const auto id = parse_stream_id(args[at]);
    if (!id) break;
    options.ids.push_back(*id);
  }
  for (; at < args.size(); ++at) {
    if (!take_claim_option(context, at, options)) return std::nullopt;
  }
  return options;
}

std::optional<ClaimOptions> autoclaim_options(CommandContext& context) {
  const auto args = context.args;
  ClaimOptions options;
  const auto idle = idle_argument(context, "XAUTOCLAIM");
  if (!idle) return std::nullopt;
  options.idle_min = *idle;
  const auto first = first_of_range(context, args[5]);
  if (!first) return std::nullopt;
  options.first = *first;
  for (std::size_t i = 6; i < args.size(); ++i) {
    if (equals_ignore_case(args[i], "justid")) {
      options.is_brief = true;
    } else if (equals_ignore_case(args[i], "count") && i + 1 < args.size()) {
      constexpr std::int64_t kCountMax = std::numeric_limits<std::int64_t>::max() / 16;
      const auto count = parse_int64(args[++i]);
      if (!count || *count < 1 || *count > kCountMax) return refuse(context, "ERR COUNT must be > 0");
      options.count = static_cast<std::size_t>(*count);
    } else {
      return refuse(context, errors::kSyntax);
    }
  }
  return options;
}

struct ClaimCandidate {
  PendingEntry entry;
  bool exists = false;  // in the stream
};

// At most `count` of the group's pending entries, from the one at `from` on.
std::vector<ClaimCandidate> claim_candidates(const StreamValue& stream, const StreamGroup& group,
                                             std::size_t from, std::size_t count) {
  std::vector<ClaimCandidate> candidates;
  std::vector<StreamId> ids;
  group.pending().walk(from, ListEnd::kBack, count, [&](const ItemById& item) {
    candidates.push_back({StreamGroup::read_pending(item)});
    ids.push_back(item.id);
    return true;
  });
  visit_items_among(stream.entries(), ids,
                    [&](std::size_t index, const ItemById& /*item*/) { candidates[index].exists = true; });
  return candidates;
}

void xautoclaim(CommandContext& context) {
  constexpr std::size_t kLooksPerEntry = 10;
  const auto options = autoclaim_options(context);
  if (!options) return;
  Stream stream(context.store, context.args[1], context.now, Use::kRead);
  StreamGroup* group = pending_group(context, stream);
  if (group == nullptr) return;
  const std::size_t claims_max = std::min(options->count, group->pending().size());
  if (CommandRoom(context).refuses(claims_max * (3 * sizeof(StreamId) + kPendingEntryBytes))) return;
  stream.edit([&](CountedHeap& heap, StreamValue& value) {
    Claim claim(context, *options, heap, value, *group);
    std::vector<StreamId> gone;
    std::size_t left = options->count;
    std::size_t at = group->pending().count_before(options->first);
    const std::size_t looks_max = options->count * kLooksPerEntry;
    for (std::size_t looks = 0; looks < looks_max && left > 0 && at < group->pending().size();) {
      const std::size_t count = std::min({std::max(looks, left), kRoundIdsMax, looks_max - looks});
      looks += count;
      for (const auto& [entry, exists] : claim_candidates(value, *group, at, count)) {
        if (exists) {
          ++at;
        } else {
          group->remove_pending(heap, entry.id);
          gone.push_back(entry.id);
        }
        if ((!exists || claim.take(entry.id, entry)) && --left == 0) break;
      }
    }
    const bool has_more = at < group->pending().size();
    context.reply.array(3);
    reply_id(context, has_more ? group->pending().at(at).id : StreamId());
    claim.reply();
    context.reply.array(gone.size());
    for (const StreamId& id : gone) reply_id(context, id);
  });
}

void xclaim(CommandContext& context) {
  Stream stream(context.store, context.args[1], context.now, Use::kRead);
  StreamGroup* group = pending_group(context, stream);
  if (group == nullptr) return;
  const auto options = claim_options(context);
  if (!options) return;
  stream.edit([&](CountedHeap& heap, StreamValue& value) {
    group->last = std::max(group->last, options->last);
    Claim claim(context, *options, heap, value, *group);
    for (const StreamId& id : options->ids) {
      const auto had = group->find_pending(id);
      if (claim.exists(id) && (had || options->makes)) claim.take(id, had);
    }
    claim.reply();
  });
}

void xpending(CommandContext& context) {
  const auto args = context.args;
  const bool is_summary = args.size() == 3;
  const auto arguments = is_summary ? PendingArguments() : pending_arguments(context);
  if (!arguments) return;
  const Stream stream(context.store, args[1], context.now, Use::kRead);
  const StreamGroup* group = pending_group(context, stream);
  if (group == nullptr) return;
  if (is_summary) return reply_summary(context, *group);
  const ItemsById* pending = &group->pending();
  if (arguments->consumer) {
    const auto consumer = group->consumers().find(*arguments->consumer);
    if (consumer == group->consumers().end()) return context.reply.array(0);
    pending = &consumer->second.pending;
  }
  const std::deque<PendingEntry> found = select_pending(context, *group, *pending, *arguments);
  context.reply.array(found.size());
  for (const PendingEntry& entry : found) {
    context.reply.array(4);
    reply_id(context, entry.id);
    context.reply.bulk(group->name_of(entry.consumer));
    context.reply.integer(idle_ms(context, entry));
    context.reply.integer(static_cast<std::int64_t>(entry.deliveries));
  }
}

}  // namespace

constinit const HandlerTable kStreamPendingHandlers = {
    {CommandId::kXautoclaim, xautoclaim},
    {CommandId::kXclaim, xclaim},
    {CommandId::kXpending, xpending},
};

}  // namespace ringhold::handlers
