// What commands make of values whose slot has moved.
#include <limits>

#include "common/base/old_levels.h"
#include "tests/unit/dataserver/hand_over_fixture.h"

namespace ringhold {
namespace {

using namespace hand_over;

void fill_for_picks(Store& store) {
  store.select({1});
  run(store, "SADD large" + numbered(" m", 0, 200));
  run(store, "SADD small" + numbered(" m", 0, 50));
  run(store, "SADD x x");
  run(store, "SADD y y");
  run(store, "SADD integers" + numbered(" ", 0, 40));
  run(store, "HSET hash" + numbered(" f", 0, 60));
  run(store, "ZADD zset" + numbered(" 1 m", 0, 30));
}

TEST_CASE("moved values: commands answer as before the move, whatever form the values have") {
  Hand hand;
  hand.choose({1});
  SUBCASE("packed") {}
  SUBCASE("tables at the source") {
    hand.source.encoding() = {.hash_entries = 0, .set_entries = 0, .zset_entries = 0};
  }
  fill_for_picks(hand.source);
  hand.move_all();
  hand.target.select({1});
  CHECK(run(hand.target, "SUNIONSTORE all large small") == ":200\r\n");
  CHECK(run(hand.target, "SDIFFSTORE rest large small x y") == ":150\r\n");
  std::uint64_t seed = 0;
  for (const char* command :
       {"SUNION large small", "SDIFF large small x y", "SINTER large small", "SMEMBERS small",
        "SRANDMEMBER small 5", "SRANDMEMBER integers -5", "SORT small BY nosort", "HRANDFIELD hash 5",
        "ZRANDMEMBER zset 5", "DUMP small", "ZUNION 2 zset small", "SPOP small", "SPOP small 3",
        "SPOP integers 3", "SPOP small 43", "SPOP large 3"}) {
    ++seed;
    CHECK_MESSAGE(run(hand.target, command, seed) == run(hand.source, command, seed), std::string(command));
  }
}

TEST_CASE("moved values: fields keep their times to live, also those that change on the way") {
  constexpr UnixMs kLater = 700;
  Hand hand;
  hand.choose({1});
  hand.source.select({1});
  run(hand.source, "HSETEX small PX 500 FIELDS 2 f0 1 f2 1");
  run(hand.source, "HSET large" + numbered(" f", 0, 100000));
  SUBCASE("the first deadline comes during the move") {}
  SUBCASE("before it") {
    run(hand.source, "HPEXPIRE large 900 FIELDS 400" + numbered(" f", 0, 400));
  }
  REQUIRE(hand.open(kNow, kNow + kLater));
  SlotCopy copy(hand.source, hand.slots);
  for (int i = 0; i < 400; i += 20) {
    REQUIRE(hand.copy_some(copy));
    run(hand.source, "HPEXPIRE large 300 FIELDS 8" + numbered(" f", i, i + 8));
    run(hand.source, fmt::format("HSET large f{} new", i));
    run(hand.source, fmt::format("HSETEX large KEEPTTL FIELDS 1 f{} new", i + 2));
    run(hand.source, fmt::format("HPERSIST large FIELDS 1 f{}", i + 10));
    run(hand.source, fmt::format("HPEXPIRE large 1 FIELDS 1 f{}", i + 12));
    hand.source.expire_slice(kNow + 2, SIZE_MAX);
  }
  CHECK(hand.finish(copy) < 900'000);  // it is not sent again
  hand.target.select({1});
  for (const char* command : {"HPTTL small FIELDS 400", "HPTTL large FIELDS 400", "HMGET large"}) {
    const std::string line = command + numbered(" f", 0, 400);
    CHECK(run(hand.target, line, 1, kNow + kLater) == run(hand.source, line));
  }
  CHECK(hand.target.expire_slice(kNow + kLater + 501, SIZE_MAX).expired == 1);
}

TEST_CASE("moved values: a set that has a member twice arrives with it once") {
  Hand hand;
  hand.choose({1});
  hand.source.set_level(kLevelOfOneOrder - 1);
  hand.source.select({1});
  REQUIRE(add_items(hand.source, {ValueType::kSet}, "set", {"a", "b", "a"}, kNow).ok());
  REQUIRE(run(hand.source, "SCARD set") == ":3\r\n");
  SUBCASE("at this level") {
    hand.move_all();
    hand.target.select({1});
    CHECK(run(hand.target, "SCARD set") == ":2\r\n");
  }
  SUBCASE("but not in a log that replicas of an earlier release apply") {
    hand.target.set_level(kLevelOfOneOrder - 1);
    REQUIRE(hand.open());
    SlotCopy copy(hand.source, hand.slots);
    CHECK_FALSE(hand.copy_some(copy));
  }
}

TEST_CASE("moved values: the latest deadline stays the latest on a clock that is ahead") {
  constexpr UnixMs kLatest = std::numeric_limits<UnixMs>::max();
  Hand hand;
  hand.choose({1});
  hand.source.select({1});
  hand.target.select({1});
  run(hand.source, fmt::format("SET key value PXAT {}", kLatest - 7));
  SUBCASE("at this level") {
    hand.move_all(/*later=*/300);
    CHECK(run(hand.target, "PEXPIRETIME key") == fmt::format(":{}\r\n", kLatest));
  }
  SUBCASE("an earlier log is applied as it was") {
    hand.target.set_level(kLevelOfMovedTimes - 1);
    hand.move_all(/*later=*/300);
    CHECK(run(hand.target, "EXISTS key") == ":0\r\n");
  }
}

TEST_CASE("moved values: consumers and pending entries are as idle as before on another clock") {
  for (const UnixMs later : {300, -300}) {
    Hand hand;
    hand.choose({1});
    hand.source.select({1});
    hand.target.select({1});
    run(hand.source, "XADD s 1 a b");
    run(hand.source, "XGROUP CREATE s g 0");
    run(hand.source, "XREADGROUP GROUP g c STREAMS s >", 1, kNow - 1000);
    hand.move_all(later);
    for (const char* command : {"XPENDING s g - + 9", "XINFO CONSUMERS s g"})
      CHECK(run(hand.target, command, 1, kNow + later) == run(hand.source, command));
  }
}

TEST_CASE("moved values: keys behind a fence do not expire until it is lifted") {
  Hand hand;
  hand.choose({1});
  SlotMoves giver(hand.source);
  giver.apply_topology(hand.topology, hand.from().id, true);
  for (const Database database : {Database{1}, Database{2}}) {
    hand.source.select(database);
    run(hand.source, "SET key value PX 10");
  }
  giver.apply_fence({{1, 1}, hand.from().settled, hand.slots});
  CHECK(hand.source.expire_slice(kNow + 20, 100).expired == 1);
  CHECK(hand.source.figures({1}).keys == 1);
  const HandOver nothing{hand.from().id, hand.from().settled, {}, {}};
  giver.apply_topology(std::make_shared<const Topology>(settle_hand_overs(*hand.topology, {nothing}).value()),
                       hand.from().id, true);
  CHECK(hand.source.expire_slice(kNow + 20, 100).expired == 1);
}

}  // namespace
}  // namespace ringhold
