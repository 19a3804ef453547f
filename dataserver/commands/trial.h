// A trial is a dry run of a write, which finds out whether the write changes anything
// (Store::try_without_change). If it changes nothing, it needs no commit. This file says which commands may
// run as a trial, and which replies a trial may return.
#pragma once

#include <cstddef>
#include <string_view>

#include "common/base/limits.h"
#include "common/command/command_table.h"

namespace ringhold {

// A command on all keys is not tried, because it does not look up each key, so the store would not notice an
// expired key. A costly write is not tried, because it does all its work before its first change.
inline bool suits_trial(const CommandRow& row) {
  return row.routing != Routing::kScatter && !row.has(kPubSub) && (row.is_read_only() || !row.has(kCostly));
}

// Returns true if a script may call this command during a trial. The reply must not depend on the clock or on
// chance, because the script may use it to decide whether to write.
inline bool may_call_on_trial(const CommandRow& row) {
  return suits_trial(row) && !row.has(kRandomOutput);
}

// Returns true if the command may run as a trial, which is possible for plain writes, WATCH and scripts.
inline bool may_run_on_trial(const CommandRow& row) {
  if (row.id == CommandId::kCallScript) return true;
  return (row.routing == Routing::kKeys || row.routing == Routing::kSplit) && !row.is_read_only() &&
         (row.flags & (kBlocking | kInternal)) == 0 && !is_script(row) && suits_trial(row);
}

// Returns true if the reply of a trial may be sent to the client. After an error, the command goes to the log
// instead, where the leader evicts keys first and a script gets more time.
inline bool is_valid_trial_reply(std::string_view reply) {
  return !reply.starts_with('-') && reply.size() <= limits::kTrialBytesMax;
}

}  // namespace ringhold
