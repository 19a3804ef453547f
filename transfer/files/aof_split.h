// Splits an AofLog into partitions that can be replayed one at a time, with the same keys as a result.
//
// A key's name decides its partition, so MOVE and SWAPDB need nothing of another one. MSET and DEL are split;
// flushes and SWAPDB go to all partitions, libraries to the first. Any other command with several keys ties
// them together: a first pass finds these groups, and each goes to one partition.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "transfer/base/tasks.h"
#include "transfer/files/aof_log.h"
#include "transfer/files/partition_file.h"

namespace ringhold::transfer {

inline constexpr std::string_view kTiedKeysObstacle = "commands on several keys tie many of them together";

struct SplitOptions {
  std::size_t partitions = 2;
  std::uint64_t seed = 0;  // a partition is split again with another one
  std::string path_prefix;
};

struct Split {
  std::vector<std::unique_ptr<PartitionFile>> partitions;
  // If there are none: what keeps the keys together.
  std::string obstacle;
};

Result<Split> split_aof(Tasks& tasks, AofLog& log, const SplitOptions& options,
                        const OnProgress& on_progress);

}  // namespace ringhold::transfer
