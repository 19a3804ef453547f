// The idempotent IDs that a stream remembers for its producers, and the commands XCFGSET and XIDMPRECORD.
#include "dataserver/commands/stream_idempotence.h"

#include <fmt/format.h>

#include "common/base/text.h"
#include "dataserver/commands/handler_tables.h"

namespace ringhold {

namespace {

ProducerMarks producer_marks_of(const StreamValue& stream) {
  return stream.producers() != nullptr ? stream.producers()->marks : ProducerMarks();
}

std::optional<StreamId> remembered_id(const StreamValue& stream, std::string_view producer,
                                      std::string_view name, UnixMs now) {
  const StreamProducers* producers = stream.producers();
  const auto id = producers != nullptr ? producers->find(producer, name) : std::nullopt;
  return id && !producers->marks.is_over(*id, now) ? id : std::nullopt;
}

}  // namespace

std::optional<StreamId> find_duplicate(streams::Stream& stream, std::string_view producer,
                                       std::string_view name, UnixMs now) {
  const auto id = stream.exists() ? remembered_id(stream.value(), producer, name, now) : std::nullopt;
  if (!id) return std::nullopt;
  ProducerMarks marks = producer_marks_of(stream.value());
  ++marks.duplicates;
  stream.edit([&marks](CountedHeap& heap, StreamValue& value) { value.set_producer_marks(heap, marks); });
  return id;
}

bool can_remember(CommandContext& context, const streams::Stream& stream, std::string_view producer) {
  const StreamProducers* producers = stream.exists() ? stream.value().producers() : nullptr;
  if (producers == nullptr || producers->size() < limits::kProducedEntriesMax) return true;
  const ProducerMarks& marks = producers->marks;
  return marks.is_over(producers->oldest().id, context.now) ||
         producers->count_of(producer) >= marks.entries_per_producer_max ||
         fail(context,
              fmt::format("ERR the stream remembers {} idempotent IDs already; use fewer producers, or "
                          "lower IDMP-DURATION with XCFGSET",
                          limits::kProducedEntriesMax));
}

void remember_produced(streams::Stream& stream, const ProducedEntry& entry, UnixMs now) {
  // The maximum number of expired IDs that one command removes. It is more than a command adds, so expired
  // IDs cannot pile up, but small enough to keep the command fast.
  constexpr int kForgottenAtOnce = 8;
  stream.edit([&](CountedHeap& heap, StreamValue& value) {
    ProducerMarks marks = producer_marks_of(value);
    ++marks.added;
    value.set_producer_marks(heap, marks);
    const StreamProducers& producers = *value.producers();
    const auto forget = [&](const ProducedEntry& old) {
      value.remove_produced(heap, old.producer, old.name);
    };
    forget(entry);
    for (int i = 0; i < kForgottenAtOnce && producers.size() > 0 && marks.is_over(producers.oldest().id, now);
         ++i)
      forget(producers.oldest());
    if (const std::size_t count = producers.count_of(entry.producer);
        count > 0 && count >= marks.entries_per_producer_max)
      forget(producers.oldest_of(entry.producer));
    value.add_produced(heap, entry);
  });
}

namespace handlers {

namespace {

// Parses the XCFGSET option at args[at]. Returns false after replying with an error.
bool take_producer_setting(CommandContext& context, std::size_t at, std::optional<std::uint64_t>& seconds,
                           std::optional<std::uint64_t>& entries_per_producer_max) {
  const bool is_time = equals_ignore_case(context.args[at], "idmp-duration");
  if (at + 1 == context.args.size() || (!is_time && !equals_ignore_case(context.args[at], "idmp-maxsize")))
    return fail(context, errors::kSyntax);
  const std::string_view name = is_time ? "IDMP-DURATION" : "IDMP-MAXSIZE";
  std::optional<std::uint64_t>& setting = is_time ? seconds : entries_per_producer_max;
  if (setting) return fail(context, fmt::format("ERR {} specified multiple times", name));
  const auto number = integer_argument(context, context.args[at + 1]);
  if (!number) return false;
  const std::int64_t most = is_time ? 86400 : 10000;
  setting = static_cast<std::uint64_t>(*number);
  return (*number >= 1 && *number <= most) ||
         fail(context,
              fmt::format("ERR {} must be between 1 and {} {}", name, most, is_time ? "seconds" : "entries"));
}

void xcfgset(CommandContext& context) {
  streams::Stream stream(context.store, context.args[1], context.now, Use::kWrite);
  if (!stream.exists()) return context.reply.error(errors::kNoSuchKey);
  if (reply_if_wrong_type(context, stream)) return;
  if (context.args.size() == 2) return context.reply.error("ERR At least one parameter must be specified");
  std::optional<std::uint64_t> seconds;
  std::optional<std::uint64_t> entries_per_producer_max;
  for (std::size_t at = 2; at < context.args.size(); at += 2) {
    if (!take_producer_setting(context, at, seconds, entries_per_producer_max)) return;
  }
  const ProducerMarks before = producer_marks_of(stream.value());
  ProducerMarks marks = before;
  marks.seconds = seconds.value_or(before.seconds);
  marks.entries_per_producer_max = entries_per_producer_max.value_or(before.entries_per_producer_max);
  stream.edit([&](CountedHeap& heap, StreamValue& value) {
    value.set_producer_marks(heap, marks);
    if (marks.seconds != before.seconds || marks.entries_per_producer_max != before.entries_per_producer_max)
      value.clear_produced(heap);
  });
  context.reply.ok();
}

// Unlike Redis, this command accepts the ID of an entry that has been removed. An import sends it after an
// XADD, which may already have trimmed the entry.
void xidmprecord(CommandContext& context) {
  const auto args = context.args;
  streams::Stream stream(context.store, args[1], context.now, Use::kWrite);
  if (!stream.exists()) return context.reply.error(errors::kNoSuchKey);
  if (reply_if_wrong_type(context, stream)) return;
  const auto id = stream_id_argument(context, args[4]);
  if (!id) return;
  if (args[2].empty()) return context.reply.error("ERR producer ID must be non-empty");
  if (args[3].empty()) return context.reply.error("ERR idempotent ID must be non-empty");
  if (*id > stream.value().marks.last || *id == StreamId())
    return context.reply.error("ERR No such message in stream");
  const auto known = remembered_id(stream.value(), args[2], args[3], context.now);
  if (known != id) {
    if (!can_remember(context, stream, args[2])) return;
    remember_produced(stream, {args[2], args[3], *id}, context.now);
  }
  context.reply.ok();
}

}  // namespace

constinit const HandlerTable kStreamIdempotenceHandlers = {
    {CommandId::kXcfgset, xcfgset},
    {CommandId::kXidmprecord, xidmprecord},
};

}  // namespace handlers

}  // namespace ringhold
