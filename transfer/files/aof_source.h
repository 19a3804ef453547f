// A Source that replays an append-only file with bounded memory, and yields the resulting keys.
//
// The file is replayed as a whole unless its keys exceed replay_bytes. In that case it is split into
// partitions (see aof_split.h), which are replayed and yielded one at a time. A partition that still exceeds
// the limit is split again. A second reading reuses the keys that are still in memory, or the partitions.
//
// Memory is not bounded if a file cannot be split, and a warning then says so. This happens if the file
// contains scripts or SORT with patterns, or if multi-key commands such as RENAME connect more keys than fit
// in memory.
#pragma once

#include <memory>
#include <string>

#include "common/base/limits.h"
#include "transfer/base/records.h"
#include "transfer/base/tasks.h"
#include "transfer/files/aof_files.h"

namespace ringhold::limits {

// The memory for the keys of one replay, excluding the largest key. Together with the 64 MB for grouping
// connected keys and the queues of a load, an import stays within 256 MB.
inline constinit Knob replay_bytes = 96 * kMiB;
// The maximum number of partitions in one split. Each needs a file descriptor and about 2 MB of buffers while
// it is written.
inline constexpr std::size_t kAofPartitionsMax = 32;
// The maximum depth of repeated splits. It is enough for terabytes, unless multi-key commands connect the
// keys.
inline constexpr std::size_t kAofSplitsMax = 4;

}  // namespace ringhold::limits

namespace ringhold::transfer {

struct AofSourceOptions {
  UnixMs now = 0;
  // Partitions are files in `work_dir` whose names begin with `name_prefix`. Matching files from an earlier
  // run are removed.
  std::string work_dir;
  std::string name_prefix;
};

std::unique_ptr<Source> make_aof_source(Tasks& tasks, std::unique_ptr<AofFiles> files,
                                        AofSourceOptions options);

}  // namespace ringhold::transfer
