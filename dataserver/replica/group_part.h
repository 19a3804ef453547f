// The parts that several members of a group have for one shard. They share a lock and an UNLOCK, and are
// executed in order. From kLevelOfGroups on.
//
//   group part  u64 0 | u8 0, where a part has its RESP version | bytes part ... to the end
//   replies     bytes: the reply of a part, or nothing if it is lost ... to the end
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "dataserver/replica/slot_locks.h"

namespace ringhold {

// No parts give an empty text, and a single part stays as it is.
std::string join_parts(std::vector<std::string> parts);
bool is_group_part(std::string_view work);
// The reverse of join_parts().
std::vector<std::string_view> parts_in(std::string_view work);

// As execute_part(), for each part. A large reply that `locks` has no room for is lost, and only that one.
std::string execute_group_part(std::string_view work, const SlotLock& lock, Store& store, SlotLocks& locks,
                               std::size_t logged_reply_bytes_max);
// The replies from number `first` on that fit into one answer; at least one, if there is any.
std::string_view page_of_replies(std::string_view replies, std::uint64_t first);
std::vector<std::string_view> replies_in(std::string_view page);

}  // namespace ringhold
