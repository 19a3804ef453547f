#include "cluster/raft_io/replay_budget.h"

#include <doctest/doctest.h>

#include "tests/unit/raft_io/driver_fixture.h"

namespace ringhold::raft_io {
namespace {

// Applies an entry that has taken so long.
void apply_costly(DriverShard& shard, DriverReplica& one, std::chrono::microseconds time) {
  const std::size_t before = one.machine->text.size();
  one.run([&] { one.driver->count_work_ahead(time); });
  shard.propose(one, "x");
  REQUIRE(shard.until([&] { return one.machine->text.size() > before; }));
  shard.sim.run_for(milliseconds(500));
}

TEST_CASE("replay budget: a large state gets its snapshots less often") {
  ReplayBudget budget;
  budget.spend(seconds(6));
  CHECK(budget.is_due(seconds(0)));
  CHECK_FALSE(budget.is_due(seconds(30)));
  budget.spend(seconds(14));
  CHECK(budget.is_due(seconds(30)));
  budget.restart();
  CHECK_FALSE(budget.is_due(seconds(0)));
}

TEST_CASE("driver: entries that take long cause a snapshot, hurry it, and cause the next") {
  DriverShard shard(1);
  DriverReplica& one = shard.start();
  one.machine->hold_back = true;
  apply_costly(shard, one, seconds(4));
  CHECK_FALSE(one.machine->is_written);
  apply_costly(shard, one, seconds(1));
  REQUIRE(one.machine->is_written);
  apply_costly(shard, one, milliseconds(500));
  CHECK_FALSE(one.machine->is_hurried);
  CHECK(one.machine->granted.count() == 0);
  apply_costly(shard, one, seconds(5));
  CHECK(one.machine->is_hurried);
  CHECK(one.machine->granted == seconds(5) * limits::kLateSnapshotFactor);
  // No further entry comes.
  one.machine->hold_back = false;
  one.run([&] { one.machine->end_save({}); });
  CHECK(shard.until([&] { return one.core()->log().snapshot().position.index == one.core()->applied(); }));
}

TEST_CASE("driver: after a snapshot has failed, the next one waits for more work") {
  DriverShard shard(1);
  DriverReplica& one = shard.start();
  one.machine->hold_back = true;
  apply_costly(shard, one, seconds(5));
  REQUIRE(std::exchange(one.machine->is_written, false));
  one.run([&] { one.machine->end_save(Error{"the disk is full"}); });
  apply_costly(shard, one, seconds(1));
  CHECK_FALSE(one.machine->is_written);
  one.machine->hold_back = false;
  apply_costly(shard, one, seconds(4));
  CHECK(one.machine->is_written);
}

}  // namespace
}  // namespace ringhold::raft_io
