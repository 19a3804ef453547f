// The state that a server's open transactions and attempts share. The Coordinator owns it, and it outlives
// all transactions and attempts.
#pragma once

#include <memory>
#include <set>

#include "dataserver/transactions/completions.h"
#include "dataserver/transactions/copy_turns.h"
#include "dataserver/transactions/home_limits.h"

namespace ringhold {

struct TransactionHome {
  World world;
  LocalShard& shard;
  StepSender& steps;
  StepLog& log;
  Completions& completions;
  ShardWatch& watch;
  std::set<Id128>& running;  // The ids of the attempts that may still commit.
  HomeLimits max = home_limits_for(world.network.memory().limit());
  CopyTurns small_copies{world.scheduler, max.small_copiers};
  CopyTurns large_copies{world.scheduler, max.large_copiers};
  std::size_t decided_bytes = 0;    // The size of all decisions that are not committed yet.
  MonoTime::duration group_time{};  // How long the last group took.
  // The store for copies, created for the first decision. A paused script keeps it alive.
  std::shared_ptr<Store> scratch = nullptr;
};

}  // namespace ringhold
