// Bugs of replicas behind proxies that were mended, each with the scenario that shows it.
#include <doctest/doctest.h>

#include <map>
#include <set>
#include <string>

#include "common/base/limits.h"
#include "tests/sim/cases/cluster_fixture.h"

namespace ringhold::sim {
namespace {

// What a proxy says of that server.
std::string role_of(ClusterWorld& w, RespClient& client, const SimServer& server) {
  const std::string list = w.ask(client, {"MEMBER", "LIST"});
  const std::size_t line = list.find("addr=" + server.address.text() + " ");
  if (line == std::string::npos) return "not listed";
  const std::size_t role = list.find("role=", line) + 5;
  return list.substr(role, list.find(' ', role) - role);
}

SimServer& leader_of(ClusterWorld& w) {
  for (SimServer& server : w.cluster.servers()) {
    const auto view = server.program ? server.program->replica() : DataServer::ReplicaView{};
    if (view.core != nullptr && view.core->is_leader()) return server;
  }
  FAIL("nobody leads");
  return w.server(0);
}

// The one whose id is the smaller, or the larger, of two.
SimServer& follower_of(ClusterWorld& w, bool has_smaller_id) {
  std::map<raft::ReplicaId, SimServer*> followers;
  for (SimServer& server : w.cluster.servers()) {
    if (&server != &leader_of(w)) followers[server.program->replica().core->self()] = &server;
  }
  return has_smaller_id ? *followers.begin()->second : *followers.rbegin()->second;
}

// Who sees a follower may end the leader, and count on a majority.
TEST_CASE("regression: a proxy calls a new replica a follower when it votes for good, and not before") {
  ClusterWorld w(Plan{.servers = 1, .replicas = 2, .replica_spares = 1, .spares = 0});
  REQUIRE(is_complete_within(w, seconds(5)));
  RespClient& client = w.connect();
  const SimServer& added = w.server(2);
  // It catches up in steps of a round trip.
  w.sim.fabric().set_weather({.delay_min_us = 180'000, .delay_max_us = 180'000});
  w.listed.front().replicas.push_back(added.address);
  w.save();
  const auto votes_for_good = [&] {
    for (const SimServer& server : w.cluster.servers()) {
      const raft::Core* core = server.program->replica().core;
      if (core != nullptr && core->is_leader())
        return core->is_settled_voter(added.program->replica().core->self());
    }
    return false;
  };
  std::set<std::string> seen;
  for (int i = 0; i < 10'000 && seen.count("follower") == 0; ++i) {
    seen.insert(role_of(w, client, added));
    w.sim.run_for(std::chrono::microseconds(500));
  }
  CHECK(seen.count("learner") == 1);
  REQUIRE(seen.count("follower") == 1);
  CHECK(votes_for_good());
  CHECK(w.sim.violations().empty());
}

// Its own log still has it as a voter.
TEST_CASE("regression: a replica that was removed while it was away comes back when it is listed again") {
  ClusterWorld w(Plan{.servers = 1, .replicas = 3, .spares = 0});
  REQUIRE(is_complete_within(w, seconds(5)));
  SimServer& away = &leader_of(w) == &w.server(2) ? w.server(1) : w.server(2);
  w.cluster.crash(away, CrashMode::kReset);
  const std::vector<Address> all = w.listed.front().replicas;
  std::erase(w.listed.front().replicas, away.address);
  w.save();
  REQUIRE(is_complete_within(w, seconds(5)));
  // So long are those that leave told that they do.
  w.sim.run_for(seconds(2));
  w.cluster.start(away);
  SUBCASE("after it has heard that it was removed") {
    w.sim.run_for(seconds(3));
    CHECK(away.program->replica().core->removed());
  }
  SUBCASE("before") {}
  w.listed.front().replicas = all;
  w.save();
  CHECK(is_complete_within(w, seconds(10)));
  CHECK(w.sim.violations().empty());
}

// Without the other follower first, the two that are left could not agree on anything.
TEST_CASE("regression: a shard with a dead replica shrinks to one, whatever the replicas' ids are") {
  ClusterWorld w(Plan{.servers = 1, .replicas = 3, .spares = 0});
  REQUIRE(is_complete_within(w, seconds(5)));
  const SimServer& leader = leader_of(w);
  SimServer* dead = nullptr;
  SUBCASE("the smaller id is dead") {
    dead = &follower_of(w, true);
  }
  SUBCASE("the larger id is dead") {
    dead = &follower_of(w, false);
  }
  w.cluster.crash(*dead, CrashMode::kReset);
  w.sim.run_for(seconds(2));
  w.listed.front().replicas = {leader.address};
  w.save();
  CHECK(is_complete_within(w, seconds(10)));
  CHECK(w.sim.violations().empty());
}

// A shard must not be left with one copy of its keys because the next one takes long to make.
TEST_CASE("regression: replicas that are listed no more stay for as long as one that is to come catches up") {
  // As large a log as makes writes wait for nobody: else nothing would be written meanwhile.
  ClusterWorld w(
      Plan{.servers = 1, .replicas = 3, .replica_spares = 1, .snapshot_log_bytes = 1'000'000, .spares = 0});
  REQUIRE(is_complete_within(w, seconds(5)));
  const SimServer& leader = leader_of(w);
  SimServer& added = w.server(3);
  const auto voters = [&] { return leader.program->replica().core->membership().voters(); };
  // A round trip takes longer than a voter may need for what is written meanwhile.
  w.sim.fabric().set_weather_of(*added.process, Weather{.delay_min_us = 400'000, .delay_max_us = 400'000});
  w.listed.front().replicas = {leader.address, added.address};
  w.save();
  RespClient& client = w.connect();
  const MonoTime end = w.sim.now() + limits::kNewMemberPatience + seconds(5);
  while (w.sim.now() < end) {
    REQUIRE(w.ask(client, {"SET", "key", "value"}) == "+OK\r\n");
    w.sim.run_for(milliseconds(50));
  }
  CHECK(voters() == 3);
  SUBCASE("it has caught up") {
    w.sim.fabric().set_weather_of(*added.process, std::nullopt);
    CHECK(is_complete_within(w, seconds(10)));
  }
  SUBCASE("it has gone") {
    w.cluster.crash(added, CrashMode::kReset);
    w.sim.run_for(limits::kNewMemberPatience - seconds(1));
    CHECK(voters() == 3);
    w.sim.run_for(seconds(5));
    CHECK(voters() == 1);
  }
  CHECK(w.sim.violations().empty());
}

// No proxy knows it: d0 has founded it, and d1 and d2 were started with --join.
struct ShardByHand : ClusterWorld {
  explicit ShardByHand(std::uint32_t spares = 0)
      : ClusterWorld(Plan{.servers = 1, .replicas = 3, .replica_spares = spares, .spares = 0, .proxies = 0}) {
    for (std::size_t i = 0; i < 3; ++i) {
      if (i > 0) server(i).join = server(0).address.text();
      cluster.start(server(i));
      sim.run_for(milliseconds(5));
    }
    admin = &connect(server(0).address, Role::kAdmin);
    REQUIRE(has_members_within(3, seconds(5)));
    sim.run_for(seconds(1));
  }
  std::string member(const std::string& what, const SimServer& which) {
    return ask(*admin, {"MEMBER", what, which.address.text()});
  }
  bool has_members_within(std::size_t voters, std::chrono::microseconds bound) {
    return sim.run_until(
        [&] {
          const raft::Core* core = server(0).program->replica().core;
          return core != nullptr && core->membership().voters() == voters;
        },
        bound);
  }

  RespClient* admin = nullptr;
};

TEST_CASE("regression: a replica joins by hand though its admission was lost with its leader") {
  ShardByHand w(1);
  REQUIRE(w.server(0).program->replica().core->is_leader());
  for (const std::size_t follower : {1U, 2U}) w.cluster.crash(w.server(follower), CrashMode::kReset);
  SimServer& joins = w.server(3);
  joins.join = w.server(0).address.text();
  w.cluster.start(joins);
  const auto is_member = [&joins] {
    const raft::Core* core = joins.program->replica().core;
    return core != nullptr && core->membership().find(core->self()) != nullptr;
  };
  REQUIRE(w.sim.run_until(is_member, milliseconds(500)));
  w.sim.run_for(milliseconds(250));  // it looks whether it has joined
  w.cluster.crash(w.server(0), CrashMode::kReset);
  for (const std::size_t follower : {1U, 2U}) w.cluster.start(w.server(follower));
  w.sim.run_for(seconds(2));
  w.cluster.start(w.server(0));
  CHECK(w.has_members_within(4, seconds(10)));
}

TEST_CASE("regression: a replica that was removed by hand comes back when it is invited, and not before") {
  ShardByHand w;
  SimServer& gone = w.server(2);
  SUBCASE("it runs on") {
    REQUIRE(w.member("REMOVE", gone) == "+OK\r\n");
  }
  SUBCASE("it starts again, as it was started first") {
    REQUIRE(w.member("REMOVE", gone) == "+OK\r\n");
    w.sim.run_for(seconds(1));
    w.cluster.crash(gone, CrashMode::kReset);
    w.cluster.start(gone);
  }
  SUBCASE("it was away when it was removed") {
    w.cluster.crash(gone, CrashMode::kReset);
    REQUIRE(w.member("REMOVE", gone) == "+OK\r\n");
    w.sim.run_for(seconds(3));
    w.cluster.start(gone);
  }
  REQUIRE(w.has_members_within(2, seconds(2)));
  CHECK_FALSE(w.has_members_within(3, seconds(5)));
  CHECK(w.member("ADD", gone) == "+OK\r\n");
  CHECK(w.has_members_within(3, seconds(5)));
  CHECK(w.sim.violations().empty());
}

TEST_CASE(
    "regression: a command that another leader executes is answered in the protocol that it was sent in") {
  ClusterWorld w(Plan{.servers = 1, .replicas = 3, .spares = 0});
  REQUIRE(is_complete_within(w, seconds(5)));
  SimServer& leader = leader_of(w);
  RespClient& client = w.connect(leader.address);
  REQUIRE(w.ask(client, {"HSET", "h", "a", "1"}) == ":1\r\n");
  for (const SimServer& other : w.cluster.servers()) {
    if (&other != &leader) w.sim.fabric().stall(*leader.process, *other.process);
  }
  w.sim.run_on(*w.loops.back(), [&] {
    client.send({"HSET", "h", "b", "2"});
    client.send({"HGETALL", "h"});
    client.send({"HELLO", "3"});
  });
  w.sim.run_for(seconds(1));
  w.sim.fabric().unstall_all();
  REQUIRE(w.sim.run_until([&] { return client.replies.size() == 4; }, seconds(5)));
  CHECK(client.replies[1] == ":1\r\n");
  CHECK(client.replies[2] == "*4\r\n$1\r\na\r\n$1\r\n1\r\n$1\r\nb\r\n$1\r\n2\r\n");
  CHECK(client.replies[3].starts_with("%"));
}

TEST_CASE("regression: a follower sends FLUSHALL on with its stamp, so that it takes effect once") {
  ClusterWorld w(Plan{.servers = 1, .replicas = 3, .spares = 0});
  REQUIRE(is_complete_within(w, seconds(5)));
  RespClient& client = w.connect(follower_of(w, true).address);
  const UnixMs deadline = w.loops.back()->world().clock.wall_ms() + 60'000;
  const std::vector<std::string> stamp = {"CLIENT", "STAMP", "7", "1", "1", std::to_string(deadline)};
  REQUIRE(w.ask_all(client, {stamp, {"FLUSHALL"}}) == "+OK\r\n");
  REQUIRE(w.ask(client, {"SET", "key", "value"}) == "+OK\r\n");
  REQUIRE(w.ask_all(client, {stamp, {"FLUSHALL"}}) == "+OK\r\n");
  CHECK(w.ask(client, {"GET", "key"}) == "$5\r\nvalue\r\n");
}

// The tables of whole databases are made when the first one is selected. These commands look at keys before.
TEST_CASE("regression: the first command in a whole database may be one that looks at its keys early") {
  ClusterWorld w(Plan{.servers = 1, .replicas = 3, .spares = 0});
  REQUIRE(is_complete_within(w, seconds(5)));
  RespClient& client = w.connect();
  REQUIRE(w.ask(client, {"SELECT", "1"}) == "+OK\r\n");
  SUBCASE("it waits for an element") {
    CHECK(w.ask(client, {"BLPOP", "queue", "0.05"}) == "*-1\r\n");
  }
  SUBCASE("it waits at the end of a stream") {
    CHECK(w.ask(client, {"XREAD", "BLOCK", "50", "STREAMS", "log", "$"}) == "*-1\r\n");
  }
  SUBCASE("its time is estimated") {
    CHECK(w.ask(client, {"SUNIONSTORE", "all", "some", "others"}) == ":0\r\n");
  }
  CHECK(w.sim.violations().empty());
}

}  // namespace
}  // namespace ringhold::sim
