// LaggingShards records when a link to each shard last lagged (link_lag.h), on any event loop of this
// process. On a congested network, one connection may receive nothing for seconds, while other connections
// show that data is still flowing.
//
// It is owned by the proxy, and used concurrently by all workers. Shards whose names have the same hash share
// an entry. The only effect of that is that their commands may wait longer.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <functional>
#include <string_view>

#include "common/reactor/clock.h"

namespace ringhold {

class LaggingShards {
 public:
  LaggingShards() {
    for (std::atomic<MonoTime>& entry : lagged_at_) entry.store(MonoTime::min(), std::memory_order_relaxed);
  }

  void record(std::string_view shard, MonoTime now) {
    lagged_at_[index_of(shard)].store(now, std::memory_order_relaxed);
  }
  // Returns when a link to the shard last lagged, or MonoTime::min() if none has.
  MonoTime lagged_at(std::string_view shard) const {
    return lagged_at_[index_of(shard)].load(std::memory_order_relaxed);
  }

 private:
  static constexpr std::size_t kEntries = 1024;

  static std::size_t index_of(std::string_view shard) {
    return std::hash<std::string_view>()(shard) % kEntries;
  }

  std::array<std::atomic<MonoTime>, kEntries> lagged_at_;
};

}  // namespace ringhold
