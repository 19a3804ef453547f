// FollowMonitor: a task that shows how far an import is behind its source, and tells the links what the
// shards have. It goes on while the applier waits for a shard.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "transfer/redis/applier.h"

namespace ringhold::transfer {

class FollowMonitor {
 public:
  // The references must outlive it.
  FollowMonitor(const Following& following, const LoadRun& run, const Applier& applier);

 private:
  struct ShardWatch {
    std::string position;
    MonoTime moved_at{};
    bool is_named = false;
  };

  void look_at_masters();
  void look_at_shards();

  Following following_;
  const LoadRun& run_;
  const Applier& applier_;
  std::vector<std::uint64_t> ends_;  // by master: of its stream at the last look
  std::vector<ShardWatch> shards_;
  MonoTime in_step_at_;
  std::uint64_t announced_copies_;  // Applier::copies() when it last said that it is in step
  std::unique_ptr<Task> task_;
};

}  // namespace ringhold::transfer
