// Servers that compute for seconds, and servers that only seem to.
#include <algorithm>

#include "tests/sim/cases/cluster_fixture.h"
#include "tests/sim/scenario/long_commands.h"

namespace ringhold::sim {
namespace {

// One shard of three replicas behind a proxy.
struct BusyShard : ClusterWorld {
  BusyShard()
      : ClusterWorld(Plan{.servers = 1, .replicas = 3, .snapshot_log_bytes = 1'000'000, .spares = 0}) {
    REQUIRE(is_complete_within(*this, seconds(5)));
    client = &connect();
    REQUIRE(ask(*client, {"SET", "n", "0"}) == "+OK\r\n");
    sim.run_for(milliseconds(500));
  }
  static const raft::Core& core(const SimServer& server) { return *server.program->replica().core; }
  // Of the latest term; null: there is none.
  SimServer* leader() {
    SimServer* found = nullptr;
    for (SimServer& one : cluster.servers()) {
      if (!one.program || !core(one).is_leader()) continue;
      if (found == nullptr || core(one).term() > core(*found).term()) found = &one;
    }
    return found;
  }
  bool is_replaced_within(const SimServer& old, std::chrono::microseconds bound) {
    return sim.run_until([&] { return leader() != nullptr && leader() != &old; }, bound);
  }
  void make_leader_compute(std::chrono::microseconds cost) {
    const SimProcess& process = *leader()->process;
    costs.charge_next(cost);
    send(*client, {"INCR", "n"});
    REQUIRE(sim.run_until([&] { return process.is_computing(); }, seconds(1)));
  }
  // Stops the leader until it is replaced, and not longer.
  void hold_needless_election() {
    SimServer& old = *leader();
    old.process->pause();
    REQUIRE(is_replaced_within(old, seconds(5)));
    old.process->resume();
    sim.run_for(seconds(1));
  }

  FaultLog faults;
  LongCommands costs{sim, cluster, faults};
  RespClient* client = nullptr;
};

}  // namespace

TEST_CASE("busy: a long command costs no term, and those who wait behind it get their replies in order") {
  BusyShard w;
  RespClient& reader = w.connect();
  RespClient& direct = w.connect(w.leader()->address);
  REQUIRE(w.ask(reader, {"SET", "r", "1"}) == "+OK\r\n");
  REQUIRE(w.ask(direct, {"PING"}) == "+PONG\r\n");
  w.costs.forbid_elections();
  // Longer than every time-out of a link.
  w.make_leader_compute(seconds(8));
  w.send(reader, {"GET", "r"});
  w.send(reader, {"SET", "r", "2"});
  w.send(direct, {"INCR", "d"});
  constexpr std::size_t kLater = 20;
  for (std::size_t i = 0; i < kLater; ++i) {
    w.send(*w.client, {"INCR", "n"});
    w.sim.run_for(milliseconds(400));
  }
  w.sim.run_for(seconds(10));
  CHECK(w.sim.violations() == std::vector<std::string>());
  REQUIRE(w.client->replies.size() == kLater + 2);
  for (std::size_t i = 1; i <= kLater + 1; ++i) CHECK(w.client->replies[i] == fmt::format(":{}\r\n", i));
  REQUIRE(reader.replies.size() == 3);
  CHECK(reader.replies[1] == "$1\r\n1\r\n");
  CHECK(reader.replies[2] == "+OK\r\n");
  CHECK(direct.replies.back() == ":1\r\n");
}

TEST_CASE("busy: the lease ends while the leader computes") {
  BusyShard w;
  const SimServer& leader = *w.leader();
  w.make_leader_compute(seconds(2));
  w.sim.run_until([&] { return !leader.process->is_computing(); }, seconds(3));
  CHECK(w.leader() == &leader);
  CHECK_FALSE(BusyShard::core(leader).lease_holds(leader.process->local_time(w.sim.now())));
}

TEST_CASE("busy: a leader that fails while it computes is replaced as soon as an idle one") {
  BusyShard w;
  SimServer& old = *w.leader();
  w.make_leader_compute(seconds(20));
  w.sim.run_for(seconds(2));
  REQUIRE(w.leader() == &old);
  SUBCASE("killed") {
    w.cluster.crash(old, CrashMode::kReset);
  }
  SUBCASE("its host is gone") {
    w.cluster.crash(old, CrashMode::kSilent);
  }
  SUBCASE("stopped") {
    old.process->pause();
  }
  SUBCASE("cut off") {
    for (SimServer& other : w.cluster.servers()) {
      if (&other != &old) w.sim.fabric().stall(*old.process, *other.process);
    }
  }
  CHECK(w.is_replaced_within(old, milliseconds(650)));
}

TEST_CASE("busy: a leader that computes for ever is replaced at the bound") {
  BusyShard w;
  SimServer& old = *w.leader();
  w.make_leader_compute(10 * limits::kBusyMax);
  CHECK_FALSE(w.is_replaced_within(old, limits::kBusyMax));
  CHECK(w.is_replaced_within(old, seconds(1)));
}

TEST_CASE("busy: needless elections lengthen the time-out for a while, but not for a leader that is killed") {
  BusyShard w;
  for (int i = 0; i < 4; ++i) w.hold_needless_election();
  SimServer& leader = *w.leader();
  REQUIRE(BusyShard::core(leader).election_backoff() == limits::kElectionBackoffMax);
  SUBCASE("a pause of a second costs no term") {
    leader.process->pause();
    CHECK_FALSE(w.is_replaced_within(leader, seconds(1)));
  }
  SUBCASE("killed") {
    w.cluster.crash(leader, CrashMode::kReset);
    CHECK(w.is_replaced_within(leader, milliseconds(650)));
  }
  SUBCASE("it wears off") {
    w.sim.run_for(4 * raft::ElectionBackoff::kQuietPeriod + seconds(1));
    leader.process->pause();
    CHECK(w.is_replaced_within(leader, milliseconds(650)));
  }
}

TEST_CASE("busy: an election that was needed lengthens nothing") {
  BusyShard w;
  SimServer& old = *w.leader();
  old.process->pause();
  w.sim.run_for(seconds(2));
  old.process->resume();
  w.sim.run_for(seconds(1));
  REQUIRE(w.leader() != &old);
  CHECK(BusyShard::core(*w.leader()).election_backoff().count() == 0);
}

}  // namespace ringhold::sim
