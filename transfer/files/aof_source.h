// The result of replaying an append-only file, as a Source with bounded memory.
//
// The file is replayed as a whole until its keys outgrow kReplayBytes. Then it is split (aof_split.h), and
// each partition is replayed and yielded in turn; one that outgrows the bound is split again. A second
// reading uses the keys that are still in memory, or the partitions.
//
// Memory is not bounded where a file cannot be split: if it has scripts, or SORT with patterns, or if RENAME
// and its kin tie more keys together than fit. A warning says so.
#pragma once

#include <memory>
#include <string>

#include "common/base/limits.h"
#include "transfer/base/records.h"
#include "transfer/base/tasks.h"
#include "transfer/files/aof_files.h"

namespace ringhold::limits {

// For the keys of one replay, without the largest. With the 64 MB for ties between keys and the queues of a
// load, an import stays within 256 MB.
inline constinit Knob kReplayBytes = 96 * kMiB;
// While a file is split, each partition has a descriptor and about 2 MB of buffers.
inline constexpr std::size_t kAofPartitionsMax = 32;
// How often keys are split at most. That is enough for terabytes, unless keys are tied together.
inline constexpr std::size_t kAofSplitsMax = 4;

}  // namespace ringhold::limits

namespace ringhold::transfer {

struct AofSourceOptions {
  UnixMs now = 0;
  // Partitions are files in the first, whose names begin with the second. Such files of an earlier run are
  // removed.
  std::string work_dir;
  std::string name_prefix;
};

std::unique_ptr<Source> make_aof_source(Tasks& tasks, std::unique_ptr<AofFiles> files,
                                        AofSourceOptions options);

}  // namespace ringhold::transfer
