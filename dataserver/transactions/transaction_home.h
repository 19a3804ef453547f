// The state that is shared by all transactions which this server coordinates. The coordinating shard is
// called a transaction's home. The Coordinator owns this state, which outlives all transactions and
// GroupAttempts.
#pragma once

#include <memory>
#include <set>

#include "dataserver/transactions/all_keys_gauge.h"
#include "dataserver/transactions/completions.h"
#include "dataserver/transactions/copy_turns.h"
#include "dataserver/transactions/home_limits.h"

namespace ringhold {

struct TransactionHome {
  World world;
  LocalShard& shard;
  StepSender& steps;         // Sends requests to the shards.
  StepLog& log;              // Applies requests to this server's own shard.
  Completions& completions;  // Carries out committed transactions.
  ShardWatch& watch;         // Knows which shards have stopped answering.
  std::set<Id128>& running;  // The ids of the GroupAttempts that may still commit.
  // The coordinator's memory limits.
  HomeLimits max = home_limits_for(world.network.memory().limit());
  // These two semaphores limit how many transactions hold small and large copies of keys at a time.
  CopyTurns small_copies{world.scheduler, max.small_copy_permits};
  CopyTurns large_copies{world.scheduler, max.large_copy_permits};
  // The total size of the writes that have been decided but are not committed yet.
  std::size_t decided_bytes = 0;
  MonoTime::duration last_group_duration{};  // How long the last group of transactions from the queue took.
  // The store for copies of keys, created on first use. A paused script keeps it alive.
  std::shared_ptr<Store> scratch = nullptr;
  AllKeysGauge all_keys = {};
};

}  // namespace ringhold
