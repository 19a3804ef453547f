// When the silence of a replica counts, and when it does not.
#include "tests/unit/raft/one_replica.h"

namespace ringhold::raft::test {
namespace {

constexpr std::chrono::seconds kSilence{2};

Heartbeat last_words() {
  return {.round = 1, .commit = {}, .news = CommitNews{}, .silence = kSilence};
}

bool campaigns(Alone& alone) {
  return find<VoteRequest>(alone.step(Tick{})) != nullptr;
}

}  // namespace

TEST_CASE("silence: a follower waits for a leader that has announced it, and refuses votes meanwhile") {
  Alone alone;
  alone.hear(2, 1, last_words());
  alone.now += kSilence;
  CHECK_FALSE(campaigns(alone));
  const Output out = alone.hear(3, 2, VoteRequest{.pre = true, .last = {}});
  REQUIRE(find<VoteReply>(out) != nullptr);
  CHECK_FALSE(find<VoteReply>(out)->granted);
  alone.now += milliseconds(600);
  CHECK(campaigns(alone));
}

TEST_CASE("silence: it ends with the leader's next heartbeat, or with the connection to it") {
  Alone alone;
  alone.hear(2, 1, last_words());
  alone.hear(2, 1, Heartbeat{.round = 2, .commit = {}, .news = CommitNews{}});
  alone.now += milliseconds(700);
  CHECK(campaigns(alone));
  Alone other;
  other.hear(2, 1, last_words());
  other.step(PeerLost{replica(3)});
  other.now += milliseconds(700);
  CHECK_FALSE(campaigns(other));
  other.step(PeerLost{replica(2)});
  CHECK(campaigns(other));
}

TEST_CASE("silence: signs of life postpone elections, and give no lease") {
  Alone leader;
  leader.lead();
  leader.accept(2, 1);
  Alone follower({.self = 2});
  CHECK_FALSE(follower.core->sign_of_life(replica(1)));
  for (int i = 0; i < 20; ++i) {
    follower.now = leader.now += milliseconds(200);
    for (const Message& reply : follower.step(*leader.core->sign_of_life(replica(2))).send) {
      if (i % 10 == 0) leader.step(reply);
    }
    CHECK_FALSE(campaigns(follower));
    leader.step(*follower.core->sign_of_life(replica(1)));
    leader.step(Tick{});
    CHECK(leader.core->leads_with_all());
    CHECK_FALSE(leader.core->lease_holds(leader.now));
  }
  CHECK_FALSE(follower.core->sign_of_life(replica(3)));
}

TEST_CASE("silence: it does not count while messages may be unread") {
  Alone follower;
  follower.hear(2, 1, Heartbeat{.round = 1});
  const MonoTime heard_at = std::exchange(follower.now, follower.now + kSilence);
  CHECK(follower.step(Tick{heard_at}).send.empty());
  CHECK(campaigns(follower));
  Alone leader;
  leader.lead();
  const MonoTime led_at = std::exchange(leader.now, leader.now + kSilence);
  CHECK(find<Heartbeat>(leader.step(Tick{led_at})) != nullptr);
  CHECK(leader.core->next_deadline() <= leader.now);
  leader.step(Tick{leader.now});
  CHECK_FALSE(leader.core->is_leader());
}

TEST_CASE("silence: a longer election time-out gives no longer lease, since others may have the usual one") {
  Timing slow;
  slow.set_election_timeout(std::chrono::seconds(5));
  CHECK(slow.election_min == std::chrono::seconds(5));
  CHECK(slow.lease() == Timing().lease());
}

}  // namespace ringhold::raft::test
