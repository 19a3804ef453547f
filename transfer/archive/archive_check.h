// Implements `ringhold backup check`: a trial restore that loads nothing. It also verifies that replaying a
// shard's log from one snapshot produces the keys of the next snapshot.
#pragma once

#include <cstdint>

#include "transfer/archive/archive_source.h"

namespace ringhold::transfer {

struct CheckedArchive {
  std::uint64_t keys = 0;
  std::uint64_t libraries = 0;
  std::uint64_t replays = 0;  // The number of log replays that reproduced the next snapshot's keys.
};

// Reads and verifies the backup that `source` has opened. This must be called from a task.
Result<CheckedArchive> check_archive(Tasks& tasks, ObjectStore& store, ArchiveSource& source,
                                     Progress& progress);

}  // namespace ringhold::transfer
