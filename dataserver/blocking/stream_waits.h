// The entries that blocking XREAD and XREADGROUP commands (xread_wait, xreadgroup_wait) wait for.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "common/base/database.h"
#include "common/command/command_table.h"
#include "dataserver/store/store.h"
#include "dataserver/store/stream_id.h"

namespace ringhold {

// The group of an XREADGROUP; nullopt for XREAD.
std::optional<std::string_view> waiting_group(const CommandRow& row, std::span<const std::string_view> args);

// The entry after which the command reads the stream at args[key_at]. The largest possible ID means: entries
// that are new to its group.
StreamId reads_after(std::span<const std::string_view> args, std::size_t key_at);

// The command (encode_arguments) with `$` replaced by the present last IDs, because `$` would mean other IDs
// at the next server. Empty if it has no `$`.
std::string with_last_ids(Store& store, const CommandRow& row, std::span<const std::string_view> args,
                          Database database, UnixMs now);

// The number of entries after `after` or, for a group, of entries that are new to it.
std::size_t entries_after(Store& store, const HashedKey& key, const StreamId& after, UnixMs now);
struct GroupBacklog {
  std::size_t entries = 0;
  std::string_view error;  // the reply for waiting clients if the group no longer exists
};
GroupBacklog group_backlog(Store& store, const HashedKey& key, std::string_view group, UnixMs now);

}  // namespace ringhold
