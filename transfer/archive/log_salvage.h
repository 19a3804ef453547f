// Reads the log of a replica that does not run, as far as it can be read. Unlike a start
// (raft_io/log_recovery.h), it needs neither vote nor identity, and stops at damage instead of refusing all.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "cluster/raft/types.h"
#include "transfer/base/tasks.h"

namespace ringhold::transfer {

using ApplyEntry = std::function<Result<void>(const raft::Entry&)>;

// Within a task. Calls `apply` for each entry after `after`, in order; also for those at the end that are not
// marked as committed, since the mark follows the acknowledgement. The error names the damage at which it has
// stopped.
Result<void> salvage_log(Tasks& tasks, const std::string& directory, raft::LogIndex after,
                         const ApplyEntry& apply);
// The same for these segments, which need not be in a directory. `name` is for errors.
struct SegmentFiles {
  std::vector<std::uint32_t> numbers;
  std::function<Result<std::unique_ptr<ReadableFile>>(std::uint32_t number)> open;
  std::function<std::string(std::uint32_t number)> name;
};
Result<void> salvage_segments(Tasks& tasks, const SegmentFiles& segments, raft::LogIndex after,
                              const ApplyEntry& apply);

}  // namespace ringhold::transfer
