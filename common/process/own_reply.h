// Limits the size of a reply that a process builds itself, without a shard. The limit is needed because a
// short command can request the same long answer many times.
#pragma once

#include <span>
#include <string_view>

#include "common/reactor/limits.h"
#include "common/resp/memory_errors.h"
#include "common/resp/reply_writer.h"

namespace ringhold {

// Calls `write`, and replaces its reply with an error if the reply exceeds the limit. A loop over the
// arguments should stop when ReplyWriter::is_beyond_end() is true. Commands with few arguments are not
// limited, because their replies are no larger than the process's own state.
template <typename Write>
void write_own_reply(ReplyWriter& reply, std::span<const std::string_view> args, const Write& write) {
  if (args.size() <= 3) return write();
  const std::size_t start = reply.out().size();
  // The reply may echo each argument with a few words about it. The session has reserved memory for that.
  std::size_t end = start + limits::kOwnReplyBytesMax;
  for (const std::string_view argument : args) end += argument.size() + limits::kBytesPerArgument / 2;
  const std::size_t saved_end_max = reply.end_max();
  reply.set_end_max(end);
  write();
  const bool is_too_large = reply.is_beyond_end();
  reply.set_end_max(saved_end_max);
  if (!is_too_large) return;
  reply.out().truncate(start);
  reply.raw(reply_too_large(/*has_changed_nothing=*/true));
}

}  // namespace ringhold
