// A shard stores the reply to each stamped write until the client confirms that it has received the reply.
// These functions limit that memory. If too many replies are stored, new commands with a client's own stamp
// (CLIENT STAMP) are refused. Sessions with few stored replies are refused last, and a retry is never
// refused.
//
// Replicas may keep replies of different sizes, so only the leader decides. The leader does so while it
// executes the command's batch before the commit, when the replies of all earlier commands are known.
#pragma once

#include <string_view>

#include "common/base/stamp.h"
#include "dataserver/replica/reply_records.h"

namespace ringhold {

// Returns the error text, without RESP framing, or an empty string if the command may be executed at log time
// `now`.
std::string_view why_stamp_is_refused(const ReplyRecords& records, const Stamp& stamp, UnixMs now);

// Returns true if the command might be refused once the commands before it have been executed.
bool may_stamp_be_refused(const ReplyRecords& records, const Stamp& stamp);

}  // namespace ringhold
