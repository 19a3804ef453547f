// BoundedReply: limits the size of replies. A short command can name the same large value many times, and a
// command that removes elements must be able to deliver them to its client.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string_view>

#include "common/base/limits.h"
#include "common/resp/reply_writer.h"

namespace ringhold {

// The command has had no effect.
inline constexpr std::string_view kTooLargeToReply = "ERR the reply is too large; ask for less at a time";

class BoundedReply {
 public:
  // Create it before anything of the reply is written.
  explicit BoundedReply(ReplyWriter& reply)
      : reply_(reply),
        start_(reply.out().size()),
        end_max_(std::min(reply.end_max(), start_ + limits::kRequestBytesMax)) {}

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
    if (!is_over_ && reply_.out().size() > end_max_) [[unlikely]]
      refuse(kTooLargeToReply);
    return is_over_;
  }

 private:
  ReplyWriter& reply_;
  std::size_t start_;
  std::size_t end_max_;
  bool is_over_ = false;
};

}  // namespace ringhold
