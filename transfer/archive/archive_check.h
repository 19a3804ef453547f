// `ringhold backup check`: a trial restore that loads nothing, and a test of the replay itself.
#pragma once

#include <cstdint>

#include "transfer/archive/archive_source.h"

namespace ringhold::transfer {

struct CheckedArchive {
  std::uint64_t keys = 0;
  std::uint64_t libraries = 0;
  std::uint64_t replays = 0;  // from one snapshot to the next, which gave that snapshot's keys
};

// Within a task.
Result<CheckedArchive> check_archive(Tasks& tasks, ObjectStore& store, ArchiveSource& source,
                                     Progress& progress);

}  // namespace ringhold::transfer
