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
    MonoTime progressed_at{};
    bool has_warned = false;
  };

  void show_lag();
  void warn_of_stalled_shards();

  Following following_;
  const LoadRun& run_;
  const Applier& applier_;
  std::vector<std::uint64_t> previous_stream_ends_;  // The end of each master's stream at the previous check.
  std::vector<ShardWatch> shards_;
  MonoTime caught_up_at_;
  std::uint64_t announced_copies_;  // The value of Applier::copies() at the last "in step" message.
  std::unique_ptr<Task> task_;
};

}  // namespace ringhold::transfer
