// Bugs in how a proxy follows edits of servers.json, each with the scenario that shows it.
#include <doctest/doctest.h>

#include <string>
#include <utility>

#include "tests/sim/cases/cluster_fixture.h"

namespace ringhold::sim {
namespace {

TEST_CASE("regression: of two MEMBER commands in a row, both count") {
  ClusterWorld w(Plan{.servers = 1, .replicas = 2, .replica_spares = 1, .spares = 0});
  REQUIRE(w.sim.run_until([&] { return w.cluster.incomplete_shard(w.listed).empty(); }, seconds(5)));
  RespClient& admin = w.connect(Role::kAdmin);
  REQUIRE(w.ask(admin, {"MEMBER", "ADD", "s0", w.server(2).address.text()}) == "+OK\r\n");
  REQUIRE(w.ask(admin, {"MEMBER", "REMOVE", "s0", w.server(1).address.text()}) == "+OK\r\n");
  w.listed.front().replicas = {w.server(0).address, w.server(2).address};
  CHECK(w.agrees_within(seconds(5)));
  CHECK(w.sim.violations().empty());
}

TEST_CASE("regression: a MEMBER command keeps an edit that still waits for the shard that decides") {
  ClusterWorld w(Plan{.servers = 2, .replicas = 1, .replica_spares = 1, .spares = 0});
  w.cluster.crash(w.server(0), CrashMode::kReset);
  w.sim.run_for(milliseconds(500));
  w.listed.back().replicas.push_back(w.server(3).address);
  w.save();
  w.sim.run_for(seconds(1));
  REQUIRE(w.ask(w.connect(Role::kAdmin), {"MEMBER", "ADD", "s0", w.server(1).address.text()})
              .starts_with("+PENDING "));
  w.listed.front().replicas.push_back(w.server(1).address);
  w.sim.run_for(seconds(1));
  w.cluster.start(w.server(0));
  CHECK(w.agrees_within(seconds(10)));
  CHECK(w.sim.violations().empty());
}

TEST_CASE("regression: a file that was refused is no error any more once the cluster agrees with it") {
  ClusterWorld w(3, 2);
  SimProxy& second = w.cluster.proxies().back();
  w.cluster.crash(second, CrashMode::kReset);
  w.listed.back().weight = 2;
  w.save(1);
  REQUIRE(w.cluster.start(second));
  w.sim.run_for(seconds(1));
  RespClient& client = w.connect(second.address);
  REQUIRE(w.ask(client, {"CLUSTER", "STATUS"}).find("it differed from the running") != std::string::npos);
  w.save(0);
  REQUIRE(w.agrees_within(seconds(2)));
  CHECK(w.ask(client, {"CLUSTER", "STATUS"}).find("\"pending\":null") != std::string::npos);
}

TEST_CASE("regression: a wrong address for the shard that decides can be taken back") {
  ClusterWorld w(Plan{.servers = 2, .replicas = 1, .replica_spares = 1, .spares = 0});
  REQUIRE(w.topology()->authority == "s0");
  RespClient& client = w.connect();
  REQUIRE(w.ask(client, {"MSET", "a", "1", "b", "2", "c", "3"}) == "+OK\r\n");
  const std::vector<ShardSpec> before = w.listed;
  SUBCASE("nobody answers there: it never counts") {
    w.listed.front().replicas = {Address{"10.0.1.1", 9510}};
    w.save();
    w.sim.run_for(seconds(10));
    CHECK(w.topology()->specs() == before);
    CHECK(w.ask(client, {"MGET", "a", "b", "c"}) == "*3\r\n$1\r\n1\r\n$1\r\n2\r\n$1\r\n3\r\n");
  }
  SUBCASE("its server dies before it has the keys") {
    w.listed.front().replicas = {w.server(1).address};
    w.save();
    REQUIRE(w.sim.run_until([&] { return w.topology()->specs() == w.listed; }, seconds(5)));
    w.cluster.crash(w.server(1), CrashMode::kReset);
    w.sim.run_for(seconds(10));
  }
  w.listed = before;
  w.save();
  CHECK(w.agrees_within(seconds(5)));
  CHECK(w.ask(client, {"MGET", "a", "b", "c"}) == "*3\r\n$1\r\n1\r\n$1\r\n2\r\n$1\r\n3\r\n");
  CHECK(w.sim.violations().empty());
}

TEST_CASE("regression: MEMBER ADD refuses the address of another shard") {
  ClusterWorld w(Plan{.servers = 2, .replicas = 1, .spares = 0});
  const std::string reply =
      w.ask(w.connect(Role::kAdmin), {"MEMBER", "ADD", "s0", w.server(1).address.text()});
  CHECK(reply == "-ERR " + w.server(1).address.text() + " belongs to shard 's1'\r\n");
}

TEST_CASE("regression: a MEMBER command counts though servers.json says the same already") {
  ClusterWorld w(Plan{.servers = 2, .replicas = 1, .replica_spares = 1, .spares = 0});
  const std::vector<std::string> command = {"MEMBER", "ADD", "s1", w.server(3).address.text()};
  w.cluster.crash(w.server(0), CrashMode::kReset);
  w.sim.run_for(milliseconds(500));
  REQUIRE(w.ask(w.connect(Role::kAdmin), command).starts_with("+PENDING "));
  SimProxy& proxy = w.cluster.proxies().front();
  w.cluster.crash(proxy, CrashMode::kReset);
  REQUIRE(w.cluster.start(proxy));
  w.sim.run_for(seconds(1));
  RespClient& admin = w.connect(Role::kAdmin);
  REQUIRE(w.ask(admin, {"CLUSTER", "STATUS"}).find("it differed from the running") != std::string::npos);
  REQUIRE(w.ask(admin, command).starts_with("+PENDING "));
  w.cluster.start(w.server(0));
  w.listed.back().replicas.push_back(w.server(3).address);
  CHECK(w.agrees_within(seconds(10)));
}

TEST_CASE("regression: a replica does not leave while one that has just died is needed in its place") {
  ClusterWorld w(Plan{.servers = 1, .replicas = 3, .spares = 0});
  REQUIRE(w.sim.run_until([&] { return w.cluster.incomplete_shard(w.listed).empty(); }, seconds(5)));
  REQUIRE(w.server(0).program->replica().core->is_leader());
  w.cluster.crash(w.server(2), CrashMode::kReset);
  w.sim.run_for(milliseconds(100));
  std::erase(w.listed.front().replicas, w.server(1).address);
  w.save();
  w.sim.run_for(seconds(3));
  CHECK(w.ask(w.connect(), {"SET", "key", "value"}) == "+OK\r\n");
  w.cluster.start(w.server(2));
  CHECK(w.agrees_within(seconds(10)));
}

TEST_CASE("regression: what another proxy changes later is no edit that was lost here") {
  ClusterWorld w(Plan{.servers = 1, .replicas = 3, .replica_spares = 1, .spares = 0, .proxies = 2});
  REQUIRE(w.sim.run_until([&] { return w.cluster.incomplete_shard(w.listed).empty(); }, seconds(5)));
  for (const std::size_t i : {0U, 1U}) w.cluster.crash(w.server(i), CrashMode::kReset);
  w.sim.run_for(seconds(1));
  const std::vector<ShardSpec> before = w.listed;
  w.listed.front().replicas.push_back(w.server(3).address);
  const std::vector<ShardSpec> after = w.listed;
  w.save(0);
  w.sim.run_for(milliseconds(500));
  w.listed = before;
  w.save(0);
  for (const std::size_t i : {0U, 1U}) w.cluster.start(w.server(i));
  w.sim.run_for(seconds(10));
  w.listed = after;
  w.save(1);
  REQUIRE(w.agrees_within(seconds(5)));
  w.sim.run_for(seconds(3));
  CHECK(w.cluster.disagreement(w.listed).empty());
}

TEST_CASE(
    "regression: an edit that was taken back does not come true when another leader finds it in its log") {
  bool adds = false;
  SUBCASE("a replica more") {
    adds = true;
  }
  SUBCASE("a replica less") {}
  ClusterWorld w(Plan{.servers = 1, .replicas = 3, .replica_spares = 1, .spares = 0});
  REQUIRE(w.sim.run_until([&] { return w.cluster.incomplete_shard(w.listed).empty(); }, seconds(5)));
  REQUIRE(w.server(0).program->replica().core->is_leader());
  for (const std::size_t follower : {1U, 2U}) w.server(follower).process->pause();
  const std::vector<ShardSpec> before = w.listed;
  std::vector<Address>& replicas = w.listed.front().replicas;
  adds ? replicas.push_back(w.server(3).address) : replicas.pop_back();
  w.save();
  w.sim.run_for(milliseconds(300));  // the leader's log has it
  w.listed = before;
  w.save();
  w.sim.run_for(milliseconds(300));
  w.cluster.crash(w.server(0), CrashMode::kReset);
  w.sim.run_for(milliseconds(300));
  w.cluster.start(w.server(0));
  w.sim.run_for(milliseconds(100));
  for (const std::size_t follower : {1U, 2U}) w.server(follower).process->resume();
  REQUIRE(w.sim.run_until([&] { return w.topology()->version.epoch.value > 1; }, seconds(10)));
  CHECK(w.agrees_within(seconds(5)));
  CHECK(w.sim.violations().empty());
}

}  // namespace
}  // namespace ringhold::sim
