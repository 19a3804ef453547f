// Decides when a command with a client's own stamp (CLIENT STAMP) is refused, because too many replies are
// not acknowledged. A session that keeps little is refused last; a retry never.
//
// Replicas may keep replies of different sizes, so only a leader decides this. It does so while it runs the
// command's batch ahead of the log, where the replies of all earlier commands are known.
#pragma once

#include <string_view>

#include "common/base/stamp.h"
#include "dataserver/replica/reply_records.h"

namespace ringhold {

// The error, without RESP's framing; empty if the command may be executed at log time `now`.
std::string_view why_stamp_is_refused(const ReplyRecords& records, const Stamp& stamp, UnixMs now);

// Whether the command might be refused when the commands in front of it have been executed.
bool may_stamp_be_refused(const ReplyRecords& records, const Stamp& stamp);

}  // namespace ringhold
