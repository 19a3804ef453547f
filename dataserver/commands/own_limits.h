// Ringhold has limits that Redis lacks. An application does not expect them between two writes, so such a
// limit refuses a whole transaction or script (CommandWrites::refuse), which is then rolled back.
//
// This file says which errors come from those limits, and which commands can reach one.
#pragma once

#include <cstddef>
#include <span>
#include <string_view>

#include "common/command/command_table.h"
#include "dataserver/commands/handler.h"

namespace ringhold {

// If `reply` says that the command in `context` has reached such a limit, returns the error for its whole
// transaction or script. Otherwise returns an empty string.
std::string_view own_limit_in(std::string_view reply, const CommandContext& context);

// Refuses the transaction or script that the command belongs to, if there is one. A handler calls this
// function itself only if its error has a text that Redis uses for a client's mistake.
void refuse_whole(const CommandContext& context, std::string_view error);

// Returns true if strings are limited because the shard is durable. Any other limit on their size is a
// setting that Redis has, too.
bool has_own_string_limit(const Store& store);

// Returns false for a command that can reach none of the limits, whatever its keys hold, except for the memory
// ceiling. Most commands that return only a number or a status are of that kind.
bool may_reach_limit(const CommandRow& row, std::span<const std::string_view> args);

// Returns true for a transaction that writes, and has a command that may reach a limit.
bool may_stop_halfway(const CommandRow& row, std::span<const std::string_view> args);

// The limits on the replies of a transaction, in bytes.
struct TransactionReplyBounds {
  explicit TransactionReplyBounds(const CommandContext& context);
  // SORT and similar commands count as reads, because they reply at length only if they store nothing.
  std::size_t& left_for(const CommandRow& row) {
    return row.is_read_only() || row.keys.store_flags != 0 ? reads : writes;
  }

  std::size_t whole;  // What a proxy can take: see FrameGate::write_reply_bytes_max.
  std::size_t writes;
  std::size_t reads;
};

}  // namespace ringhold
