// Reads as much as possible of the log of a stopped replica. Unlike the recovery at startup
// (raft_io/log_recovery.h), this needs neither the vote file nor the identity file. It stops at the first
// damage instead of rejecting the whole log.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "cluster/raft/types.h"
#include "transfer/base/tasks.h"

namespace ringhold::transfer {

using ApplyEntry = std::function<Result<void>(const raft::Entry&)>;

// Calls `apply` for each entry after `after`, in order. This includes the final entries that are not marked
// as committed, because the commit mark is written only after the client has its reply. An error names the
// damage at which the reading stopped. This must be called from a task.
Result<void> salvage_log(Tasks& tasks, const std::string& directory, raft::LogIndex after,
                         const ApplyEntry& apply);
// The log segments for salvage_segments(), which works like salvage_log() but needs no directory. `name`
// returns a segment's name for error messages.
struct SegmentFiles {
  std::vector<std::uint32_t> numbers;
  std::function<Result<std::unique_ptr<ReadableFile>>(std::uint32_t number)> open;
  std::function<std::string(std::uint32_t number)> name;
};
Result<void> salvage_segments(Tasks& tasks, const SegmentFiles& segments, raft::LogIndex after,
                              const ApplyEntry& apply);

}  // namespace ringhold::transfer
