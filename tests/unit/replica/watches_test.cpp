// WATCH in a shard's log: all replicas come to the leader's decision.
#include <doctest/doctest.h>

#include <string>

#include "common/base/old_levels.h"
#include "tests/unit/replica/two_replicas.h"
#include "tests/unit/shrunk_limit.h"

namespace ringhold::testing {
namespace {

constexpr std::string_view kAborted = "*-1\r\n";

// The key and its state. `lag`: the read-only scripts that a leader below kLevelOfBounds has not counted.
Words watch(TwoReplicas& shard, const std::string& key, std::uint64_t lag = 0) {
  const std::string reply = shard.apply_one({"WATCH", key});
  const std::size_t first = reply.find('\n') + 1;
  const std::string state = reply.substr(first, reply.size() - first - 2);
  ChangedKeys::Moment moment = ChangedKeys::moment_of(state).value_or(ChangedKeys::Moment{});
  moment.command -= lag;
  return {key, ChangedKeys::with_moment(state, moment)};
}

bool increments(TwoReplicas& shard, const Words& watched) {
  return shard.apply_one(transaction({{"INCR", "k"}}, watched)) != kAborted;
}

void log_scripts_without_writes(TwoReplicas& shard, std::size_t count) {
  shard.apply(std::vector<Words>(count, {"SCRIPT_WRITES", "k", ":1\r\n", ""}));
}

TEST_CASE("watches: a read-only script in the log does not make replicas abort what the leader executes") {
  TwoReplicas shard;
  watch(shard, "other");
  for (int i = 0; i < 3; ++i) shard.run_ahead({{"CALL_SCRIPT_RO", "k", "EVAL_RO", "return 1", "0"}});
  CHECK(shard.agree());
  shard.apply_one({"SET", "k", "100"});
  CHECK(increments(shard, watch(shard, "k")));
  CHECK(shard.follower->get("k") == "101");
}

TEST_CASE("watches: a WATCH needs no entry while its era lasts long enough") {
  const auto needs_entry = [](TwoReplicas& shard, UnixMs later) {
    return !shard.leader->store.try_without_change([&] {
      shard.leader->shard.changed_keys().watch(1, shard.now + later);
      return true;
    });
  };
  const UnixMs reserve = limits::kWatchTime.count() / 2;
  TwoReplicas shard;
  CHECK(needs_entry(shard, 0));
  const Words watched = watch(shard, "k");
  CHECK(!needs_entry(shard, reserve - 1000));
  CHECK(needs_entry(shard, reserve + 1000));
  CHECK(shard.agree());
  shard.now += reserve - 1000 + limits::kWatchTime.count();
  CHECK(increments(shard, watched));

  SUBCASE("a full table has to be emptied by the log") {
    const ShrunkLimit few(limits::changed_keys_max, 3);
    watch(shard, "k");
    shard.apply_one({"MSET", "a", "1", "b", "1", "c", "1"});
    CHECK(needs_entry(shard, 0));
  }
  SUBCASE("an older log ends the era as it did") {
    TwoReplicas older(kLevelOfIdleWrites - 1);
    const Words before = watch(older, "k");
    older.now += limits::kWatchTime.count() + 1000;
    CHECK(!increments(older, before));
  }
}

TEST_CASE("watches: a read with a stamp leaves nothing at the leader that followers lack") {
  TwoReplicas shard;
  shard.apply_one({"XADD", "s", "1-1", "f", "v"});
  shard.stamps = true;
  CHECK(shard.apply_one({"XREAD_WAIT", "BLOCK", "0", "STREAMS", "s", "0"}).starts_with("*1"));
  CHECK(shard.agree());
}

TEST_CASE("watches: a snapshot is read again, however many keys its last command has changed") {
  const ShrunkLimit few(limits::changed_keys_max, 3);
  TwoReplicas shard;
  const Words watched = watch(shard, "k");
  shard.apply_one({"MSET", "a", "1", "b", "1", "c", "1", "d", "1", "k", "1"});
  // Its change did not fit into the table.
  CHECK(shard.apply_one(transaction({{"GET", "k"}}, watched, "TRANSACT_RO")) == kAborted);
  REQUIRE(shard.restart_follower().ok());
  CHECK(shard.agree());
  CHECK_FALSE(increments(shard, watched));
  CHECK(increments(shard, watch(shard, "k")));
  CHECK(shard.follower->get("k") == "2");
}

TEST_CASE("watches: the log of a leader that did not count read-only scripts replays as it ran") {
  // With a lag of 2, the second WATCH gets the number at which the first one stands in the log.
  for (const std::size_t scripts : {1U, 2U, 3U, 7U}) {
    CAPTURE(scripts);
    TwoReplicas shard(kLevelOfFunctions);
    CHECK(increments(shard, watch(shard, "k")));
    std::uint64_t lag = 0;
    for (int round = 0; round < 3; ++round) {
      log_scripts_without_writes(shard, scripts);
      lag += scripts;
      shard.apply_one({"INCR", "k"});
      const Words loser = watch(shard, "k", lag);
      CHECK(increments(shard, watch(shard, "k", lag)));
      const Words later = watch(shard, "k", lag);
      CHECK_FALSE(increments(shard, loser));
      CHECK(increments(shard, later));
    }
    CHECK(shard.follower->get("k") == "10");
  }
}

TEST_CASE("watches: behind proxies, the first lagging number is not mistaken for another client's") {
  TwoReplicas shard(kLevelOfFunctions);
  shard.stamps = true;
  const Words loser = watch(shard, "k");
  shard.stamps = false;
  log_scripts_without_writes(shard, 2);
  shard.stamps = true;
  const Words abandoned = watch(shard, "k", 2);
  shard.apply_one({"INCR", "k"});
  CHECK(increments(shard, watch(shard, "k", 2)));
  CHECK_FALSE(increments(shard, loser));
  CHECK_FALSE(increments(shard, abandoned));
}

TEST_CASE("watches: an old log whose leader counted all scripts is not corrected") {
  TwoReplicas shard(kLevelOfFunctions);
  watch(shard, "other");
  log_scripts_without_writes(shard, 2);
  const Words loser = watch(shard, "k");
  shard.apply_one({"INCR", "k"});
  const Words winner = watch(shard, "k");
  SUBCASE("in one term") {}
  SUBCASE("after a snapshot") {
    REQUIRE(shard.restart_follower().ok());
  }
  SUBCASE("under the next leader") {
    shard.term = raft::Term{2};
  }
  watch(shard, "k");
  CHECK_FALSE(increments(shard, loser));
  CHECK(increments(shard, winner));
  CHECK(shard.follower->get("k") == "2");
}

TEST_CASE("watches: counts from before an upgrade, on which replicas may differ, decide nothing after it") {
  TwoReplicas shard(kLevelOfFunctions);
  const Words watched = watch(shard, "k");
  shard.commit(encode_level_payload(kLevelOfBounds));
  CHECK_FALSE(increments(shard, watched));
  CHECK(increments(shard, watch(shard, "k")));
}

}  // namespace
}  // namespace ringhold::testing
