// FollowMonitor: a task that shows how far an import lags behind its source, and warns of shards that do not
// answer. It keeps running while the applier waits for a shard.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "transfer/redis/applier.h"

namespace ringhold::transfer {

class FollowMonitor {
 public:
  // The referenced objects must outlive the FollowMonitor.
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
  std::vector<std::uint64_t> ends_;  // The end of each master's stream at the previous check.
  std::vector<ShardWatch> shards_;
  MonoTime in_step_at_;
  std::uint64_t announced_copies_;  // The value of Applier::copies() at the last "in step" message.
  std::unique_ptr<Task> task_;
};

}  // namespace ringhold::transfer
