#include "dataserver/commands/command_cost.h"

#include "dataserver/commands/bounded_reply.h"

namespace ringhold {

void replace_large_reply(const CommandRow& row, ReplyWriter& reply, std::size_t start) {
  if (reply.out().view().substr(start).starts_with('-')) return;
  reply.out().truncate(start);
  reply.error(row.is_read_only() ? kTooLargeToReply : kReplyDropped);
}

void CommandCost::free_as_much_as_allocated() {
  // Free in small slices, so that a small write after FLUSHALL is hardly slower than usual.
  constexpr std::size_t kSteps = 16;
  Store& store = context_.store;
  while (store.used_bytes() > used_bytes_before_ && store.freeing_bytes() > 0 && store.free_slice(kSteps)) {
  }
}

}  // namespace ringhold
