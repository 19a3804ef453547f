// Arguments and replies that the commands on streams share.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "common/command/stream_options.h"
#include "dataserver/commands/arguments.h"
#include "dataserver/store/types/stream/streams.h"

namespace ringhold {

// What a pending entry takes in its group and at its consumer, at most.
inline constexpr std::size_t kPendingEntryBytes = 80;

// The count of deliveries behind one more. XNACK FATAL makes it the largest, and so it stays.
inline std::uint64_t delivered_again(const CommandContext& context, std::uint64_t deliveries) {
  return deliveries + (deliveries == INT64_MAX && takes_newest_options(context) ? 0 : 1);
}

// The consumer of a read or a claim. If the group does not have it yet, it is added, with its keyspace notification.
const StreamConsumer& consumer_to_serve(CommandContext& context, CountedHeap& heap, StreamValue& stream,
                                        StreamGroup& group, std::string_view key, std::string_view name);
// Precondition: the group has no consumer of that name.
const StreamConsumer& add_idle_consumer(const CommandContext& context, CountedHeap& heap, StreamValue& stream,
                                        StreamGroup& group, std::string_view name);

// As parse_stream_id, but also - for the smallest possible ID and + for the largest.
std::optional<StreamId> parse_stream_bound(std::string_view text, std::uint64_t number = 0);
// Nullopt after replying that it is not an ID.
std::optional<StreamId> stream_id_argument(CommandContext& context, std::string_view text);

// A range of IDs, including both ends. Each end may be - or +, or exclusive with a leading (. Nullopt after
// replying with an error.
struct StreamRange {
  StreamId first;
  StreamId last;
};
std::optional<StreamRange> stream_range(CommandContext& context, std::string_view first,
                                        std::string_view last);
std::optional<StreamId> first_of_range(CommandContext& context, std::string_view text);

// "-NOGROUP No such key ... or consumer group ..."
void reply_no_group(CommandContext& context, std::string_view key, std::string_view group);

// "-NOGROUP No such consumer group ... for key name ..."
void reply_no_such_group(CommandContext& context, std::string_view key, std::string_view group);
// The error for unknown subcommands of XGROUP and XINFO.
void reply_bad_subcommand(CommandContext& context, std::string_view container);

void reply_id(CommandContext& context, const StreamId& id);
// [ID, [field, value, ...]]
void reply_entry(CommandContext& context, const StreamValue& stream, const ItemById& entry);
void reply_fields(CommandContext& context, const StreamValue& stream, const ItemById& entry);

}  // namespace ringhold
