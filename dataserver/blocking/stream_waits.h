// Helpers that determine which entries a blocking XREAD or XREADGROUP (xread_wait, xreadgroup_wait) waits
// for.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "common/base/database.h"
#include "common/command/command_table.h"
#include "common/command/offers.h"
#include "common/types/stream_id.h"
#include "dataserver/blocking/wait_queues.h"
#include "dataserver/store/store.h"

namespace ringhold {

struct Call;

// Returns the entry ID after which a command with the argument `id` reads. The largest possible ID stands for
// the entries that are new to the command's group.
StreamId reads_after(std::string_view id);

// Returns the command, encoded by encode_arguments(), with each `$` replaced by the stream's current last ID.
// After a failover, `$` would mean a different ID. Returns an empty string if the command has no `$`.
std::string with_last_ids(Store& store, const CommandRow& row, std::span<const std::string_view> args,
                          Database database, UnixMs now);

// If the command is an XREADGROUP, records that its consumer is alive. A command that waits in vain never
// reaches its handler.
void record_read_attempt(Store& store, const WaitingCommand& command, Database database, UnixMs now);

// Returns true if the command is an XREADGROUP that creates its consumer, so that it must run before it waits.
bool creates_consumer(Store& store, const WaitingCommand& command, Database database, UnixMs now);

// For each stream with waiting clients, the number of new entries that are on their way through the log.
using IncomingEntries = std::map<NamedKey, std::size_t>;
// Returns true if the command may remove entries from one of `streams`, or deliver them to a group.
bool may_remove_entries(const Call& call, const IncomingEntries& streams);

// Returns the number of the stream's entries that follow `after`.
std::size_t entries_after(Store& store, const HashedKey& key, const StreamId& after, UnixMs now);
struct GroupBacklog {
  std::size_t entries = 0;
  std::string error;  // What XREADGROUP answers if the group no longer exists.
  bool has_released = false;
};
GroupBacklog group_backlog(Store& store, const HashedKey& key, std::string_view group, UnixMs now);

// Returns the milliseconds until a pending entry of the group has been idle for `idle_ms`, or nullopt if no
// entry is pending. This is for XREADGROUP with CLAIM.
std::optional<std::int64_t> ms_until_claim(Store& store, const QueueName& group, std::int64_t idle_ms,
                                           UnixMs now);

}  // namespace ringhold
