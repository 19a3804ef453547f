// What the open transactions and attempts of a server share. Owned by the Coordinator; it outlives them.
#pragma once

#include <memory>
#include <set>

#include "dataserver/replica/transaction_limits.h"
#include "dataserver/transactions/completions.h"
#include "dataserver/transactions/copy_turns.h"

namespace ringhold {

struct TransactionHome {
  World world;
  LocalShard& shard;
  StepSender& steps;
  StepLog& log;
  Completions& completions;
  ShardWatch& watch;
  std::set<Id128>& running;  // see Participant
  CopyTurns small_copies{world.scheduler, limits::kSmallCopiersMax};
  CopyTurns large_copies{world.scheduler, limits::kLargeCopiersMax};
  std::size_t decided_bytes = 0;    // of the decisions that are not committed yet
  MonoTime::duration group_time{};  // that the last group has taken
  // Made for the first decision. A script that has paused keeps it alive.
  std::shared_ptr<Store> scratch = nullptr;
};

}  // namespace ringhold
