// Commands on the entries of a stream: XADD, XLEN, XRANGE, XREVRANGE, XSETID, XTRIM.
#include <algorithm>

#include "common/base/bug.h"
#include "common/base/text.h"
#include "common/command/newer_options.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/bounded_reply.h"
#include "dataserver/commands/command_events.h"
#include "dataserver/commands/handler_tables.h"
#include "dataserver/commands/stream_arguments.h"
#include "dataserver/store/stream_references.h"

namespace ringhold::handlers {

namespace {

using streams::Stream;

// --- MAXLEN, MINID ---

struct Trim {
  enum class By : std::uint8_t { kNothing, kLength, kId };
  By by = By::kNothing;
  std::uint64_t length = 0;
  StreamId first;
  bool is_about = false;    // ~
  std::uint64_t step = 1;   // entries go in such steps, or with the last one
  std::uint64_t limit = 0;  // of entries that go; 0: none
  std::optional<GroupReferences> references;
};

struct WantedId {
  std::optional<std::uint64_t> ms;      // none: the time
  std::optional<std::uint64_t> number;  // none: the next one
};

std::optional<WantedId> parse_wanted(std::string_view text) {
  if (text == "*") return WantedId{};
  const std::size_t dash = text.find('-');
  if (dash != std::string_view::npos && text.substr(dash + 1) == "*") {
    const auto ms = parse_stream_id(text.substr(0, dash));
    return ms ? std::optional(WantedId{ms->ms, {}}) : std::nullopt;
  }
  const auto id = parse_stream_id(text);
  return id ? std::optional(WantedId{id->ms, id->number}) : std::nullopt;
}

struct StreamAddOptions {
  Trim trim;
  bool makes_stream = true;
  bool has_limit = false;
};

class AddArguments {
 public:
  // What there is from args[2] on, up to the ID of XADD.
  AddArguments(CommandContext& context, bool is_add) : context_(context), is_add_(is_add) {}

  // Where the ID is; none after replying with an error.
  std::optional<std::size_t> read(StreamAddOptions& options) {
    const auto args = context_.args;
    std::size_t at = 2;
    for (; at < args.size(); ++at) {
      const std::string_view word = args[at];
      const bool has_more = at + 1 < args.size();
      if (is_add_ && word == "*") break;
      if (has_more && (equals_ignore_case(word, "maxlen") || equals_ignore_case(word, "minid"))) {
        if (!read_trim(options.trim, at)) return std::nullopt;
      } else if (has_more && equals_ignore_case(word, "limit")) {
        const auto limit = integer_argument(context_, args[++at]);
        if (!limit) return std::nullopt;
        if (*limit < 0) return refuse(context_, "ERR The LIMIT argument must be >= 0.");
        options.trim.limit = static_cast<std::uint64_t>(*limit);
        options.has_limit = true;
      } else if (is_add_ && equals_ignore_case(word, "nomkstream")) {
        options.makes_stream = false;
      } else if (const auto references = group_references_named(word);
                 references && !options.trim.references && takes_newer_options(context_)) {
        options.trim.references = references;
      } else if (is_add_) {
        if (!parse_wanted(word)) return refuse(context_, errors::kStreamId);
        break;
      } else {
        return refuse(context_, errors::kSyntax);
      }
    }
    return is_sensible(options) ? std::optional(at) : std::nullopt;
  }

 private:
  // [= | ~] threshold; `at` is at the word before it, then at its end.
  bool read_trim(Trim& trim, std::size_t& at) {
    const auto args = context_.args;
    if (trim.by != Trim::By::kNothing)
      return fail(context_, "ERR syntax error, MAXLEN and MINID options at the same time are not compatible");
    trim.by = equals_ignore_case(args[at], "maxlen") ? Trim::By::kLength : Trim::By::kId;
    ++at;
    if (at + 1 < args.size() && (args[at] == "~" || args[at] == "=")) trim.is_about = args[at++] == "~";
    if (trim.by == Trim::By::kId) {
      const auto first = stream_id_argument(context_, args[at]);
      if (first) trim.first = *first;
      return first.has_value();
    }
    const auto length = integer_argument(context_, args[at]);
    if (!length) return false;
    if (*length < 0) return fail(context_, "ERR The MAXLEN argument must be >= 0.");
    trim.length = static_cast<std::uint64_t>(*length);
    return true;
  }

  bool is_sensible(StreamAddOptions& options) {
    Trim& trim = options.trim;
    if (trim.limit > 0 && trim.by == Trim::By::kNothing)
      return fail(context_, "ERR syntax error, LIMIT cannot be used without specifying a trimming strategy");
    if (!is_add_ && trim.by == Trim::By::kNothing)
      return fail(context_, "ERR syntax error, XTRIM must be called with a trimming strategy");
    if (options.has_limit && !trim.is_about)
      return fail(context_, "ERR syntax error, LIMIT cannot be used without the special ~ option");
    if (trim.is_about) trim.step = context_.store.options().encoding.stream_entries;
    if (trim.is_about && !options.has_limit) trim.limit = 100 * trim.step;
    return true;
  }

  CommandContext& context_;
  bool is_add_;
};

// Returns how many entries have gone.
std::uint64_t cut_by(Stream& stream, const Trim& trim) {
  const ItemsById& entries = stream.value().entries();
  std::uint64_t count = 0;
  if (trim.by == Trim::By::kLength && entries.size() > trim.length) count = entries.size() - trim.length;
  if (trim.by == Trim::By::kId) count = entries.count_before(trim.first);
  const std::size_t candidates = trim.by == Trim::By::kId ? count : entries.size();
  if (trim.limit > 0) count = std::min(count, trim.limit);
  if (trim.references == GroupReferences::kRespect)
    return streams::cut_unneeded(stream, {.among_first = candidates, .count_max = count});
  if (trim.references == GroupReferences::kDelete) {
    streams::forget_first_pending(stream, count);
  } else if (count < entries.size()) {
    count -= count % trim.step;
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
    if (broken(Bug::kIdGoesBack) && ms < last.ms) return StreamId{ms, 0};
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
    reply_entry(context, entry);
    return !bound.is_over();
  });
}

void xadd(CommandContext& context) {
  const auto args = context.args;
  StreamAddOptions options;
  const auto id_at = AddArguments(context, /*is_add=*/true).read(options);
  if (!id_at) return;
  const auto fields = args.subspan(std::min(*id_at + 1, args.size()));
  if (fields.empty() || fields.size() % 2 != 0)
    return context.reply.error("ERR wrong number of arguments for 'xadd' command");
  const auto wanted = parse_wanted(args[*id_at]);
  if (wanted->ms == 0 && wanted->number == 0)
    return context.reply.error("ERR The ID specified in XADD must be greater than 0-0");
  Stream stream(context.store, args[1], context.now, Use::kWrite);
  if (reply_if_wrong_type(context, stream)) return;
  if (!stream.exists() && !options.makes_stream) return context.reply.null();
  const StreamId last = stream.exists() ? stream.value().marks.last : StreamId();
  if (last == kLastStreamId)
    return context.reply.error("ERR The stream has exhausted the last possible ID, unable to add more items");
  const auto id = next_id(*wanted, last, context.now);
  if (!id)
    return context.reply.error(
        "ERR The ID specified in XADD is equal or smaller than the target stream top item");
  if (!stream.exists()) stream.create();
  stream.add(*id, fields);
  reply_id(context, *id);
  if (cut_by(stream, options.trim) > 0)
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
  StreamAddOptions options;
  if (!AddArguments(context, /*is_add=*/false).read(options)) return;
  Stream stream(context.store, context.args[1], context.now, Use::kWrite);
  if (!stream.exists()) return context.reply.integer(0);
  if (!reply_if_wrong_type(context, stream))
    context.reply.integer(static_cast<std::int64_t>(cut_by(stream, options.trim)));
}

}  // namespace

constinit const HandlerTable kStreamsHandlers = {
    {CommandId::kXadd, xadd},           {CommandId::kXlen, xlen},     {CommandId::kXrange, xrange},
    {CommandId::kXrevrange, xrevrange}, {CommandId::kXsetid, xsetid}, {CommandId::kXtrim, xtrim},
};

}  // namespace ringhold::handlers
