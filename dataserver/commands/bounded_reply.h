// BoundedReply: lets a handler stop at the bound that CommandCost has set for its reply. A short command can
// name the same large value many times, and a command that removes elements must be able to deliver them.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string_view>

#include "common/resp/reply_writer.h"
#include "dataserver/commands/handler.h"
#include "dataserver/store/store.h"

namespace ringhold {

// The command has had no effect.
inline constexpr std::string_view kTooLargeToReply = "ERR the reply is too large; ask for less at a time";

// What a bulk string takes beside its bytes, at least.
inline constexpr std::size_t kBulkFramingMin = 6;

// Returns the number of bytes by which the reply may still grow.
inline std::size_t reply_bytes_left(const CommandContext& context) {
  ReplyWriter& reply = context.reply;
  // Some commands run without a bound: see CommandCost::is_negligible.
  if (reply.end_max() == SIZE_MAX) return context.store.memory_limits().reply_bytes_max;
  return reply.end_max() - std::min(reply.end_max(), reply.out().size());
}

class BoundedReply {
 public:
  // Create it before anything of the reply is written.
  explicit BoundedReply(ReplyWriter& reply) : reply_(reply), start_(reply.out().size()) {}

  // Replaces everything written so far by an error.
  void refuse(std::string_view error) {
    is_over_ = true;
    reply_.out().truncate(start_);
    reply_.error(error);
  }

  // Call it before each element, and after the last one. If the reply has become too large, replaces it by an
  // error and returns true; nothing more may be written then. False after the last element means that the
  // reply is within its bound, so its elements can be removed from the store.
  bool is_over() {
    if (!is_over_ && reply_.is_beyond_end()) [[unlikely]]
      refuse(kTooLargeToReply);
    return is_over_;
  }

 private:
  ReplyWriter& reply_;
  std::size_t start_;
  bool is_over_ = false;
};

}  // namespace ringhold
