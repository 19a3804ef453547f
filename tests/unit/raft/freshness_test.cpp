// Up to when a follower's state shows what is committed, and how a leader notices that its clock stood still.
#include "cluster/raft/freshness.h"

#include <optional>

#include "tests/unit/raft/one_replica.h"

namespace ringhold::raft::test {
namespace {

constexpr MonoTime kStart{std::chrono::seconds(5000)};

// A shard in which 1 leads, and all is said and done.
struct Led : Shard {
  Led() : Shard(3) {
    if (const std::uint8_t first = elect(); first != 1) step(first, TransferLeadership{replica(1)});
    pass(milliseconds(500));
    REQUIRE(core(1).is_leader());
  }
  void write() {
    step(1, Propose{make_payload(std::string("x"))});
    deliver();
  }
  // How old what `number` shows is at most.
  milliseconds age(std::uint8_t number) {
    const auto until = core(number).shown_until();
    REQUIRE(until.has_value());
    return std::chrono::duration_cast<milliseconds>(now - *until);
  }
};

}  // namespace

TEST_CASE("freshness: a state shows what had been committed when all it has was committed") {
  Freshness freshness;
  CHECK_FALSE(freshness.shown_until({100}).has_value());
  freshness.note({10}, kStart);
  CHECK_FALSE(freshness.shown_until({9}).has_value());
  CHECK(freshness.shown_until({10}) == kStart);
  freshness.note({10}, kStart + milliseconds(50));
  freshness.note({12}, kStart + milliseconds(100));
  CHECK(freshness.shown_until({11}) == kStart + milliseconds(50));
  CHECK(freshness.shown_until({12}) == kStart + milliseconds(100));
  // What is late changes nothing.
  freshness.note({11}, kStart + milliseconds(200));
  freshness.note({12}, kStart);
  CHECK(freshness.shown_until({12}) == kStart + milliseconds(100));
}

TEST_CASE("freshness: however often something is noted, it reaches back long enough, and no further") {
  Freshness freshness;
  for (int ms = 0; ms < 10'000; ++ms)
    freshness.note({static_cast<std::uint64_t>(ms)}, kStart + milliseconds(ms));
  CHECK(freshness.shown_until({9'000}) >= kStart + milliseconds(8'970));
  CHECK_FALSE(freshness.shown_until({1'000}).has_value());
}

TEST_CASE(
    "freshness: a follower that is served shows what was committed a few heartbeats ago, its leader too") {
  Led shard;
  for (int i = 0; i < 50; ++i) {
    shard.write();
    shard.pass(milliseconds(10));
    for (std::uint8_t number = 1; number <= 3; ++number) CHECK(shard.age(number) <= milliseconds(170));
  }
}

TEST_CASE("regression: a follower that does not get the entries knows that it is behind") {
  Led shard;
  const LogIndex before = shard.core(2).applied();
  // Heartbeats and answers arrive; entries do not.
  for (int i = 0; i < 100; ++i) {
    shard.step(1, Propose{make_payload(std::string("x"))});
    shard.now += milliseconds(10);
    shard.step(1, Tick{});
    for (int k = 0; k < 1000; ++k) {
      std::erase_if(shard.wire, [](const Message& message) {
        return message.to == replica(2) && std::holds_alternative<AppendRequest>(message.body);
      });
      if (shard.wire.empty()) break;
      const Message message = std::move(shard.wire.front());
      shard.wire.pop_front();
      shard.step(message.to.value.bytes[15], message);
    }
  }
  shard.wire.clear();
  REQUIRE(shard.core(1).commit() > before);
  CHECK(shard.core(2).applied() == shard.core(2).commit());
  CHECK(shard.core(2).leader() == replica(1));
  CHECK(shard.age(2) > milliseconds(900));
}

TEST_CASE("freshness: heartbeats that come late are no news") {
  Alone follower;
  const auto heartbeat = [&](MonoTime heard) {
    follower.hear(2, 1, Heartbeat{1, {}, CommitNews{{}, milliseconds(50), heard}});
  };
  const MonoTime begin = follower.now;
  follower.now += std::chrono::seconds(10);
  heartbeat(begin + milliseconds(100));
  CHECK(follower.core->shown_until() == begin + milliseconds(50));
  // Neither from before this replica's start, nor from a time that has not come yet: the clock was another
  // one.
  heartbeat(begin - milliseconds(100));
  heartbeat(follower.now + milliseconds(100));
  CHECK(follower.core->shown_until() == begin + milliseconds(50));
}

TEST_CASE("paused machine: a leader whose clock stood still relies on no lease once it has heard anybody") {
  Alone leader;
  leader.lead();
  leader.accept(2, 1);
  // By how much its clock has lost.
  std::chrono::microseconds lost{0};
  const auto round = [&] {
    leader.now += milliseconds(50);
    const Output out = leader.step(Tick{});
    const auto* heartbeat = find<Heartbeat>(out);
    REQUIRE(heartbeat != nullptr);
    leader.now += milliseconds(2);
    return leader.hear(2, 1, HeartbeatReply{heartbeat->round, leader.now + lost + std::chrono::hours(7)});
  };
  for (int i = 0; i < 20; ++i) {
    lost += milliseconds(2);  // that is only a clock that runs slower
    CHECK_FALSE(round().clock_stood_still.has_value());
  }
  CHECK(leader.core->lease_holds(leader.now));
  lost += milliseconds(400);
  const Output out = round();
  REQUIRE(out.clock_stood_still.has_value());
  CHECK(*out.clock_stood_still > milliseconds(390));
  CHECK_FALSE(leader.core->lease_holds(leader.now));
  CHECK_FALSE(round().clock_stood_still.has_value());  // said once
  CHECK_FALSE(leader.core->lease_holds(leader.now + std::chrono::hours(24)));
}

TEST_CASE("paused machine: who was silent may have come back on another machine") {
  Alone leader;
  leader.lead();
  leader.accept(2, 1);
  leader.step(Tick{});
  const auto answer = [&](std::chrono::hours ahead) {
    leader.now += milliseconds(100);
    const Output out = leader.step(Tick{});
    const auto* heartbeat = find<Heartbeat>(out);
    REQUIRE(heartbeat != nullptr);
    return leader.hear(2, 1, HeartbeatReply{heartbeat->round, leader.now + ahead});
  };
  answer(std::chrono::hours(1));
  leader.now += milliseconds(400);
  CHECK_FALSE(answer(std::chrono::hours(9)).clock_stood_still.has_value());
  CHECK(leader.core->lease_holds(leader.now));
}

}  // namespace ringhold::raft::test
