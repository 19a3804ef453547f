#include "dataserver/replica/group_part.h"

#include <algorithm>

#include "dataserver/replica/transaction_limits.h"
#include "dataserver/replica/transaction_part.h"

namespace ringhold {
namespace {

constexpr std::string_view kGroupPartHead{"\0\0\0\0\0\0\0\0\0", 9};

std::vector<std::string_view> split_counted_texts(std::string_view bytes) {
  std::vector<std::string_view> texts;
  for (WireReader in(bytes); in.left() > 0;) texts.push_back(in.bytes());
  return texts;
}

}  // namespace

std::string join_parts(std::vector<std::string> parts) {
  if (parts.size() < 2) return parts.empty() ? std::string() : std::move(parts.front());
  ByteBuffer joined;
  joined.append(kGroupPartHead);
  for (const std::string& part : parts) WireWriter(joined).bytes(part);
  return std::string(joined.view());
}

bool is_group_part(std::string_view work) {
  return work.starts_with(kGroupPartHead);
}

std::vector<std::string_view> parts_in(std::string_view work) {
  if (work.empty()) return {};
  if (!is_group_part(work)) return {work};
  return split_counted_texts(work.substr(kGroupPartHead.size()));
}

std::string execute_group_part(std::string_view work, const SlotLock& lock, Store& store, SlotLocks& locks,
                               std::size_t logged_reply_bytes_max) {
  // An upper bound on the size of a reply relative to the memory that its elements took. It is reached with
  // small elements.
  constexpr std::uint64_t kReplyBytesPerStoredByte = 8;
  const std::size_t room = std::max(locks.free_reply_bytes(), limits::reply_page_bytes);
  ByteBuffer replies;
  for (const std::string_view part : parts_in(work)) {
    const std::uint64_t before = store.live_bytes();
    const std::string reply = execute_part(part, lock, store, locks, logged_reply_bytes_max);
    const std::size_t bytes = replies.size() + reply.size();
    // Always try to keep the reply to a pop. The popped elements exist nowhere else, and the reply only takes
    // the memory that they have freed.
    const std::uint64_t removed = before - std::min(before, store.live_bytes());
    const bool is_popped = reply.size() <= kReplyBytesPerStoredByte * removed &&
                           locks.reply_bytes() + bytes <= limits::kPoppedRepliesBytesMax;
    const bool is_kept = reply.size() <= limits::kSmallReplyBytes || bytes <= room || is_popped;
    WireWriter(replies).bytes(is_kept ? std::string_view(reply) : "");
  }
  return std::string(replies.view());
}

std::string_view page_of_replies(std::string_view replies, std::uint64_t first) {
  WireReader in(replies);
  for (; first > 0 && in.left() > 0; --first) in.bytes();
  const std::string_view rest = in.rest();
  std::size_t size = 0;
  while (in.left() > 0) {
    in.bytes();
    if (size > 0 && rest.size() - in.left() > limits::reply_page_bytes) break;
    size = rest.size() - in.left();
  }
  return rest.substr(0, size);
}

std::vector<std::string_view> replies_in(std::string_view page) {
  return split_counted_texts(page);
}

}  // namespace ringhold
