// What the open transactions and attempts of a server share. Owned by the Coordinator; it outlives them.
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
  std::set<Id128>& running;  // see Participant
  HomeLimits max = home_limits_for(world.network.memory().limit());
  CopyTurns small_copies{world.scheduler, max.small_copiers};
  CopyTurns large_copies{world.scheduler, max.large_copiers};
  std::size_t decided_bytes = 0;    // of the decisions that are not committed yet
  MonoTime::duration group_time{};  // that the last group has taken
  // Made for the first decision. A script that has paused keeps it alive.
  std::shared_ptr<Store> scratch = nullptr;
};

}  // namespace ringhold
