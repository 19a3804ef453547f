// LaggingShards: when a link to each shard last lagged (link_lag.h), at any loop of this process. On a full
// network one connection may get nothing for seconds, while the others show that bytes flow.
//
// Owned by the proxy, and used by all its workers at once. Shards whose names hash alike share an entry,
// which only lets their commands wait longer.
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
  // MonoTime::min() if no link has lagged yet.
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
