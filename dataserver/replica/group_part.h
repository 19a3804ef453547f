// Transactions across shards that share their locks form a group. The work that one transaction has for one
// shard is called a part. A group part combines the parts of a group for one shard. The parts share one lock
// and one UNLOCK, and are executed in order.
//
//   group part  u64 0 | u8 0, where a part has its RESP version | bytes part ... to the end
//   replies     bytes: the reply of a part, or nothing if it is lost ... to the end
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "dataserver/replica/slot_locks.h"

namespace ringhold {

// Encodes the work of several transactions for one shard as a single string. An empty list gives an empty
// string, and a single element is returned unchanged.
std::string join_parts(std::vector<std::string> parts);
bool is_group_part(std::string_view work);
// Splits the result of join_parts() into its parts.
std::vector<std::string_view> parts_in(std::string_view work);

// Executes this shard's work for each transaction of a group, and returns the encoded replies. A large reply
// that exceeds the memory limit of `locks` is lost, but the other replies are kept.
std::string execute_group_part(std::string_view work, const SlotLock& lock, Store& store, SlotLocks& locks,
                               std::size_t logged_reply_bytes_max);
// Returns as many replies, starting at index `first`, as fit into one answer. Returns at least one reply if
// any is left.
std::string_view page_of_replies(std::string_view replies, std::uint64_t first);
std::vector<std::string_view> replies_in(std::string_view page);

}  // namespace ringhold
