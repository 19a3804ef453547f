#include "dataserver/commands/stream_arguments.h"

#include <fmt/format.h>

#include "common/command/error_text.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/commands/command_events.h"

namespace ringhold {

namespace {

enum class Bound : std::uint8_t { kFirst, kLast };

std::optional<StreamId> bound_argument(CommandContext& context, std::string_view text, Bound bound) {
  const std::uint64_t number = bound == Bound::kFirst ? 0 : StreamId::kMax;
  const bool is_excluded = text.size() > 1 && text.front() == '(';
  const auto id = is_excluded ? parse_stream_id(text.substr(1), number) : parse_stream_bound(text, number);
  if (!id) return refuse(context, errors::kStreamId);
  if (!is_excluded) return id;
  const auto next = bound == Bound::kFirst ? id->next() : id->previous();
  if (!next)
    context.reply.error(bound == Bound::kFirst ? "ERR invalid start ID for the interval"
                                               : "ERR invalid end ID for the interval");
  return next;
}

}  // namespace

const StreamConsumer& consumer_to_serve(CommandContext& context, CountedHeap& heap, StreamValue& stream,
                                        StreamGroup& group, std::string_view key, std::string_view name) {
  if (const StreamConsumer* consumer = group.consumer(name)) return *consumer;
  tell_key_event(context, "xgroup-createconsumer", KeyEventClass::kStream, key);
  return add_idle_consumer(context, heap, stream, group, name);
}

const StreamConsumer& add_idle_consumer(const CommandContext& context, CountedHeap& heap, StreamValue& stream,
                                        StreamGroup& group, std::string_view name) {
  const StreamConsumer& consumer = group.add_consumer(heap, name, context.now);
  if (has_same_results(context)) stream.set_active_at(group, consumer.number, StreamConsumer::kNeverActive);
  return consumer;
}

std::optional<StreamId> parse_stream_bound(std::string_view text, std::uint64_t number) {
  if (text == "-") return StreamId();
  return text == "+" ? kLastStreamId : parse_stream_id(text, number);
}

std::optional<StreamId> stream_id_argument(CommandContext& context, std::string_view text) {
  const auto id = parse_stream_id(text);
  if (!id) context.reply.error(errors::kStreamId);
  return id;
}

std::optional<StreamId> first_of_range(CommandContext& context, std::string_view text) {
  return bound_argument(context, text, Bound::kFirst);
}

std::optional<StreamRange> stream_range(CommandContext& context, std::string_view first,
                                        std::string_view last) {
  const auto from = first_of_range(context, first);
  if (!from) return std::nullopt;
  const auto to = bound_argument(context, last, Bound::kLast);
  return to ? std::optional(StreamRange{*from, *to}) : std::nullopt;
}

void reply_no_group(CommandContext& context, std::string_view key, std::string_view group) {
  context.reply.error(
      fmt::format("NOGROUP No such key '{}' or consumer group '{}'", until_nul(key), until_nul(group)));
}

void reply_bad_subcommand(CommandContext& context, std::string_view container) {
  context.reply.error(
      fmt::format("ERR unknown subcommand or wrong number of arguments for '{}'. Try {} HELP.",
                  until_nul(context.args[1]), container));
}

void reply_no_such_group(CommandContext& context, std::string_view key, std::string_view group) {
  context.reply.error(
      fmt::format("NOGROUP No such consumer group '{}' for key name '{}'", until_nul(group), until_nul(key)));
}

void reply_id(CommandContext& context, const StreamId& id) {
  context.reply.bulk(id.text());
}

void reply_entry(CommandContext& context, const StreamValue& stream, const ItemById& entry) {
  context.reply.array(2);
  reply_id(context, entry.id);
  reply_fields(context, stream, entry);
}

void reply_fields(CommandContext& context, const StreamValue& stream, const ItemById& entry) {
  // Shared names can make a reply much larger than its stream. CommandCost replaces one that is too large.
  if (context.reply.is_beyond_end()) return;
  stream.schemas().visit(
      entry.rest, [&context](std::size_t count) { context.reply.array(count); },
      [&context](std::string_view field) { context.reply.bulk(field); });
}

}  // namespace ringhold
