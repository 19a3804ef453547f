// Reads the log of a replica that does not run, as far as it can be read. Unlike a start
// (raft_io/log_recovery.h), it needs neither vote nor identity, and stops at damage instead of refusing all.
#pragma once

#include <functional>
#include <string>

#include "cluster/raft/types.h"
#include "transfer/base/tasks.h"

namespace ringhold::transfer {

// Within a task. Calls `apply` for each entry after `after`, in order; also for those at the end that are not
// marked as committed, since the mark follows the acknowledgement. The error names the damage at which it has
// stopped.
Result<void> salvage_log(Tasks& tasks, const std::string& directory, raft::LogIndex after,
                         const std::function<Result<void>(const raft::Entry&)>& apply);

}  // namespace ringhold::transfer
