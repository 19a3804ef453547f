// MemoryLimits bounds what one data server holds for commands, in addition to its keys. Each limit is a share
// of the server's --buffer-memory, so the servers of a cluster, and even the replicas of a shard, may differ.
// The shares for connections, which proxies have too, are in common/reactor/limits.h.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "common/base/limits.h"

namespace ringhold {

// All limits are in bytes. The initial values are the largest ones, and apply with the default
// --buffer-memory.
struct MemoryLimits {
  // The maximum size of the reply to one command, unless the reply is sent in pieces.
  std::size_t reply_bytes_max = limits::kRequestBytesMax;
  // The maximum total size of the replies that a leader has made while applying log entries, and has not
  // handed to their sessions yet. Beyond this limit, large replies become errors, because a pipeline can ask
  // for one large value a thousand times.
  std::size_t held_replies_bytes_max = 256 * limits::kMiB;
  // The maximum total size of the replies that are kept, for each kind of session, in case a write is sent
  // again. No command waits at this limit: see dataserver/replica/README.md#kept-replies.
  std::size_t reply_records_bytes_max = 64 * limits::kMiB;
  // The temporary memory that one command may use, in addition to the memory that is free under --max-memory.
  std::size_t scratch_bytes_max = limits::kGiB;
  // A transaction or script that has begun may exceed --max-memory by this much more than other commands.
  // Plain writes in a transaction may exceed it by their own size.
  std::size_t memory_overdraft_bytes = 64 * limits::kMiB;

  // The maximum size of a script's reply. Without a limit the reply could be infinite, because Lua tables may
  // contain themselves.
  std::size_t script_reply_bytes_max = limits::kBulkBytesMax;
  // The maximum total size of one script's writes on a durable shard, which logs them together. A small
  // --max-memory lowers the limit further: see MemoryBound.
  std::size_t script_writes_bytes_max = 256 * limits::kMiB;
  // The maximum total size of the Pub/Sub messages of one script, which are kept until the script ends. A
  // subscriber cannot accept more at once.
  std::size_t script_messages_bytes_max = limits::kMessagesWaitingMax;
  // The maximum total size of the log entries that wait for a read-only script to finish. Beyond this limit,
  // the script is aborted.
  std::size_t held_entries_bytes_max = 64 * limits::kMiB;

  // The maximum total size of the keyspace notifications that wait for the end of their transaction, script
  // or batch. Further notifications are dropped, since no subscriber could accept them all at once.
  std::size_t key_events_bytes_max = 2 * limits::kMessagesWaitingMax;
  // During a slot migration, the changes to large values that wait to be sent may take this much memory, plus
  // a quarter of the keys' memory. Beyond that, the whole value is sent again instead.
  std::size_t move_edits_bytes_max = 64 * limits::kMiB;
  // If a key changes before a backup has written it, its old value stays in memory until it is on disk. Old
  // values may take a tenth of the data, or this much if it is more. Beyond that, writes wait for the disk.
  std::size_t backup_set_aside_bytes_min = 64 * limits::kMiB;
};

inline constexpr MemoryLimits kDefaultMemoryLimits;

// The parts of --buffer-memory from which limits are derived.
struct BufferShares {
  explicit BufferShares(std::uint64_t buffer_bytes)
      : whole(std::max<std::size_t>(buffer_bytes, limits::kBufferSharesBytesMin)) {}

  std::size_t whole;
  std::size_t half = whole / 2;
  // Half of --buffer-memory, or room for the value of an ordinary command if that is more.
  std::size_t half_or_value = std::max(half, limits::ordinary_command_bytes_max + limits::kMiB);
};

// Returns the limits of a server with this --buffer-memory. No limit exceeds its value in `most`.
inline MemoryLimits memory_limits_for(std::uint64_t buffer_bytes,
                                      const MemoryLimits& most = kDefaultMemoryLimits) {
  const auto [whole, half, half_or_value] = BufferShares(buffer_bytes);
  // A reply may use only half of --buffer-memory, because a leader holds two copies while it passes the reply
  // on, and a client whose buffer exceeds --buffer-memory is closed.
  return {.reply_bytes_max = std::min(most.reply_bytes_max, half_or_value),
          .held_replies_bytes_max = std::min(most.held_replies_bytes_max, whole),
          .reply_records_bytes_max = std::min(most.reply_records_bytes_max, half),
          .scratch_bytes_max = std::min(most.scratch_bytes_max, half),
          .memory_overdraft_bytes = std::min(most.memory_overdraft_bytes, half),
          .script_reply_bytes_max = std::min(most.script_reply_bytes_max, half_or_value),
          .script_writes_bytes_max = std::min(most.script_writes_bytes_max, half_or_value),
          .script_messages_bytes_max = std::min(most.script_messages_bytes_max, half / 2),
          .held_entries_bytes_max = std::min(most.held_entries_bytes_max, half),
          .key_events_bytes_max = std::min(most.key_events_bytes_max, half),
          .move_edits_bytes_max = std::min(most.move_edits_bytes_max, half),
          .backup_set_aside_bytes_min = std::min(most.backup_set_aside_bytes_min, half)};
}

}  // namespace ringhold
