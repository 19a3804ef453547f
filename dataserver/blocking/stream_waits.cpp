#include "dataserver/blocking/stream_waits.h"

#include <algorithm>
#include <vector>

#include "cluster/peer/messages.h"
#include "common/base/text.h"
#include "common/command/envelopes.h"
#include "common/command/error_text.h"
#include "common/command/offers.h"
#include "common/command/scatter_traits.h"
#include "common/command/stream_options.h"
#include "dataserver/shard/call.h"
#include "dataserver/store/types/stream/streams.h"

namespace ringhold {

namespace {

StreamValue* stream_at(Store& store, const HashedKey& key, UnixMs now) {
  const Place place = store.find(key, now, Use::kInspect);
  return place && place.entry->type() == ValueType::kStream
             ? static_cast<StreamValue*>(place.entry->collection())
             : nullptr;
}

// If the command is an XREADGROUP, calls visit(group, consumer's name) for each of its streams that has the group.
template <typename Visit>
void for_each_group_read(Store& store, const WaitingCommand& command, Database database, UnixMs now,
                         Visit&& visit) {
  if (command.row->id != CommandId::kXreadgroupWait) return;
  const Result<StreamRead> read = parse_stream_read(command.args, ReadingAs::kConsumer);
  if (!read) return;
  for (const std::string_view key : read->keys) {
    StreamValue* stream = stream_at(store, store.hash(key, database), now);
    if (StreamGroup* group = stream != nullptr ? stream->group(*read->group) : nullptr)
      visit(*group, read->consumer);
  }
}

// Returns true if the command cannot remove entries. A field that is named like a trimming option wrongly
// gives false. That is harmless, because the blocked readers then merely read through the log.
bool keeps_entries(const CommandRow& row, std::span<const std::string_view> args) {
  const auto trims = [](std::string_view word) {
    return equals_ignore_case(word, "maxlen") || equals_ignore_case(word, "minid");
  };
  return row.is_read_only() || row.id == CommandId::kXack ||
         (row.id == CommandId::kXadd && std::ranges::none_of(args, trims));
}

}  // namespace

bool may_remove_entries(const Call& call, const IncomingEntries& streams) {
  bool may_remove = false;
  std::vector<std::uint32_t> keys;
  const auto is_one_of_them = [&](std::string_view key) {
    return streams.contains({call.database, std::string(key)});
  };
  for_each_command(*call.row, call.args, [&](const CommandRow& row, std::span<const std::string_view> args) {
    if (may_remove || keeps_entries(row, args)) return;
    may_remove = is_flush(row) || (key_positions(row, args, keys) && std::ranges::any_of(keys, [&](auto at) {
                                     return is_one_of_them(args[at]);
                                   }));
  });
  return may_remove;
}

StreamId reads_after(std::string_view id) {
  if (id == kLastEntryId) return {};  // Any entry ends the wait.
  return parse_stream_id(id).value_or(kLastStreamId);
}

std::string with_last_ids(Store& store, const CommandRow& row, std::span<const std::string_view> args,
                          Database database, UnixMs now) {
  const WaitingCommand command = unwrap_waiting(row, args);
  if (command.row == nullptr || command.row->id != CommandId::kXreadWait) return {};
  const Result<StreamRead> read = parse_stream_read(command.args, ReadingAs::kAny);
  if (!read) return {};
  const std::size_t keys = read->keys.size();
  std::vector<std::string_view> known(args.begin(), args.end());
  std::vector<std::string> ids(keys);
  bool has_some = false;
  for (std::size_t i = 0; i < keys; ++i) {
    std::string_view& id = known[args.size() - keys + i];
    if (id != "$") continue;
    const StreamValue* stream = stream_at(store, store.hash(read->keys[i], database), now);
    ids[i] = (stream == nullptr ? StreamId() : stream->marks.last).text();
    id = ids[i];
    has_some = true;
  }
  if (!has_some) return {};
  return std::string(encoded_arguments(known).view());
}

void record_read_attempt(Store& store, const WaitingCommand& command, Database database, UnixMs now) {
  for_each_group_read(store, command, database, now, [now](StreamGroup& group, std::string_view consumer) {
    group.record_attempt(consumer, now);
  });
}

bool creates_consumer(Store& store, const WaitingCommand& command, Database database, UnixMs now) {
  bool is_missing = false;
  for_each_group_read(store, command, database, now,
                      [&](const StreamGroup& group, std::string_view consumer) {
                        is_missing = is_missing || group.consumer(consumer) == nullptr;
                      });
  return is_missing && store.level() >= kLevelOfSameResults;
}

std::size_t entries_after(Store& store, const HashedKey& key, const StreamId& after, UnixMs now) {
  const StreamValue* stream = stream_at(store, key, now);
  return stream == nullptr ? 0 : stream->size() - stream->entries().count_through(after);
}

GroupBacklog group_backlog(Store& store, const HashedKey& key, std::string_view group, UnixMs now) {
  const StreamValue* stream = stream_at(store, key, now);
  if (stream == nullptr && store.find(key, now, Use::kInspect)) return {0, std::string(errors::kWrongType)};
  const StreamGroup* found = stream != nullptr ? stream->group(group) : nullptr;
  if (found == nullptr) return {0, no_group_to_read_error(key.bytes, group)};
  return {stream->size() - stream->entries().count_through(found->last), {}, found->released() > 0};
}

std::optional<std::int64_t> ms_until_claim(Store& store, const QueueName& group, std::int64_t idle_ms,
                                           UnixMs now) {
  const HashedKey key = store.hash(group.key.name, group.key.database);
  StreamValue* stream = stream_at(store, key, now);
  StreamGroup* found = stream != nullptr ? stream->group(group.group) : nullptr;
  if (found == nullptr) return std::nullopt;
  streams::prepare_claims(store, key, *stream, *found);
  const std::optional<PendingEntry> longest = stream->longest_idle(*found);
  if (!longest) return std::nullopt;
  return longest->is_idle_for(idle_ms, now) ? 0 : idle_ms - std::max<UnixMs>(now - longest->delivered_at, 0);
}

}  // namespace ringhold
