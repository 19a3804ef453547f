// MemoryLimits bounds what one data server holds for commands, in addition to its keys. Each limit is a share
// of the server's --buffer-memory, so the servers of a cluster, and even the replicas of a shard, may differ.
// The shares for connections, which proxies have too, are in common/reactor/limits.h.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "common/base/limits.h"

namespace ringhold {

// The initial values are the largest ones. They apply with the default --buffer-memory.
struct MemoryLimits {
  // The reply to one command, unless it is sent in pieces.
  std::size_t reply_bytes_max = limits::kRequestBytesMax;
  // The replies that a leader has made while applying entries, and has not handed to their sessions yet.
  // Beyond this limit, large replies become errors, because a pipeline can ask for one large value a thousand
  // times.
  std::size_t held_replies_bytes_max = 256 * limits::kMiB;
  // The replies that are kept for each kind of session because a write may be sent again. No command waits at
  // this limit: see dataserver/replica/README.md#kept-replies.
  std::size_t reply_records_bytes_max = 64 * limits::kMiB;
  // What one command may hold temporarily, in addition to the memory that is free under --max-memory.
  std::size_t scratch_bytes_max = limits::kGiB;
  // A transaction or script that has begun may exceed --max-memory by this much more than other commands. The
  // largest transaction of plain writes that a durable shard accepts needs less.
  std::size_t memory_overdraft_bytes = 64 * limits::kMiB;

  // The reply of a script. It could be infinite, because tables may contain themselves.
  std::size_t script_reply_bytes_max = limits::kBulkBytesMax;
  // The writes of one script on a durable shard, where they are one unit in the log. A small --max-memory
  // lowers the limit further: see MemoryBound.
  std::size_t script_writes_bytes_max = 256 * limits::kMiB;
  // The messages of one script, which are kept until it ends. A subscriber cannot take more at once.
  std::size_t script_messages_bytes_max = limits::kMessagesWaitingMax;
  // The log entries that wait for a read-only script. Beyond this limit, the script is ended.
  std::size_t held_entries_bytes_max = 64 * limits::kMiB;

  // The keyspace notifications that wait for the end of their transaction, script or batch. Further ones are
  // dropped, since no subscriber could take them all at once.
  std::size_t key_events_bytes_max = 2 * limits::kMessagesWaitingMax;
  // During a slot migration, the edits that wait to be sent may take this much, plus a quarter of the keys'
  // memory. Beyond that, the whole value is sent again instead.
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
  // This is half, unless the largest value of a durable shard needs more.
  std::size_t half_or_value = std::max(half, limits::replica_command_bytes_max + limits::kMiB);
};

// Returns the limits of a server with this --buffer-memory. No limit exceeds its value in `most`.
inline MemoryLimits memory_limits_for(std::uint64_t buffer_bytes,
                                      const MemoryLimits& most = kDefaultMemoryLimits) {
  const auto [whole, half, half_or_value] = BufferShares(buffer_bytes);
  // A reply gets half, because a leader holds it twice while handing it on, and a client whose buffer exceeds
  // the whole is closed.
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
