// CommandCost limits the memory that any one command leaves behind: its reply, and deleted values that have
// not been freed yet. An instance lives on the stack while the command's handler runs.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "common/base/limits.h"
#include "common/command/command_table.h"
#include "dataserver/commands/command_room.h"
#include "dataserver/commands/handler.h"
#include "dataserver/store/store.h"

namespace ringhold {

// The error for a write that has already changed data when its reply turns out to be too large. Handlers that
// use BoundedReply detect this before they change anything.
inline constexpr std::string_view kReplyDropped =
    "ERR the command was executed, but its reply is too large; ask for less at a time";

// Returns the limit on the size of a reply that follows from --buffer-memory.
inline std::size_t reply_bytes_bound(const CommandContext& context) {
  const std::size_t logged = context.bounds.logged_reply_bytes_max;
  return logged != 0 ? logged : context.store.memory_limits().reply_bytes_max;
}

// Returns the limit on the size of the reply to a write. On a durable shard, the limit depends only on the
// log entry, so all replicas agree on it.
inline std::size_t write_reply_bytes_max(const CommandContext& context) {
  const std::size_t bytes =
      std::max<std::size_t>(limits::transaction_reply_bytes_max, 2 * context.store.options().value_bytes_max);
  return std::min(bytes, reply_bytes_bound(context));
}

// Returns CostBounds::logged_reply_bytes_max for a shard that gets one of `shares` equal shares of the reply to a
// transaction across shards.
inline std::size_t share_of_reply_bound(const CommandContext& context, std::size_t shares) {
  return shares > 1 ? std::max(reply_bytes_bound(context) / shares, limits::kSmallReplyBytes)
                    : context.bounds.logged_reply_bytes_max;
}

// Replaces the reply that begins at `start` with a "too large" error, unless the reply is already an error.
void replace_large_reply(const CommandRow& row, ReplyWriter& reply, std::size_t start);

class CommandCost {
 public:
  // Returns true for commands such as GET, which need no limits because they allocate nothing and return at
  // most one value.
  static bool is_negligible(const CommandRow& row) {
    return row.has(kFast) && row.has(kReadOnly) && row.arity > 0;
  }

  CommandCost(const CommandRow& row, CommandContext& context)
      : row_(row),
        context_(context),
        reply_start_(context.reply.out().size()),
        saved_reply_limit_(context.reply.end_max()),
        used_bytes_before_(context.store.used_bytes()) {
    // Transactions and scripts limit their own replies, and the replies of the commands inside them.
    if ((row.flags & (kInternal | kNoScript)) != 0 && !row.has(kBlocking)) return;
    context.reply.set_end_max(std::min(saved_reply_limit_, reply_start_ + reply_bytes_max()));
  }
  ~CommandCost() {
    if (context_.reply.is_beyond_end()) [[unlikely]]
      replace_large_reply(row_, context_.reply, reply_start_);
    context_.reply.set_end_max(saved_reply_limit_);
    if (context_.store.freeing_bytes() > limits::free_backlog_bytes) [[unlikely]]
      free_as_much_as_allocated();
  }
  CommandCost(const CommandCost&) = delete;
  CommandCost& operator=(const CommandCost&) = delete;

 private:
  std::size_t reply_bytes_max() const {
    const CostBounds& bounds = context_.bounds;
    if (bounds.recorded_reply_bytes_max != 0) return bounds.recorded_reply_bytes_max;
    if (!row_.is_read_only()) return write_reply_bytes_max(context_);
    const std::size_t own = context_.store.memory_limits().reply_bytes_max;
    return bounds.quota_ceiling == 0 ? own : std::min<std::uint64_t>(own, tenant_bytes_max(bounds));
  }
  void free_as_much_as_allocated();

  const CommandRow& row_;
  CommandContext& context_;
  std::size_t reply_start_;
  std::size_t saved_reply_limit_;
  std::uint64_t used_bytes_before_;
};

}  // namespace ringhold
