// Splits an AofLog into partitions that can be replayed one at a time, and that together produce the same
// keys.
//
// A key's partition depends only on its name, so MOVE and SWAPDB stay within a partition. MSET and DEL are
// split by key. Flushes and SWAPDB go to all partitions, and function libraries go to the first partition.
// Any other multi-key command ties its keys together. A first pass finds these groups of tied keys, and each
// group goes to one partition.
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
  std::uint64_t seed = 0;  // The hash seed. Splitting a partition again needs a different seed.
  std::string path_prefix;
};

struct Split {
  std::vector<std::unique_ptr<PartitionFile>> partitions;
  // If `partitions` is empty, the reason why the log cannot be split.
  std::string obstacle;
};

Result<Split> split_aof(Tasks& tasks, AofLog& log, const SplitOptions& options,
                        const OnProgress& on_progress);

}  // namespace ringhold::transfer
