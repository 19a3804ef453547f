// Two servers restart with each other's IP addresses, and their names follow later.
#include "tests/sim/cases/cluster_fixture.h"

namespace ringhold::sim {
namespace {

void swap_ips(SimServer& one, SimServer& other) {
  const std::string ip = one.process->host();
  one.process->set_host(other.process->host());
  other.process->set_host(ip);
}

void let_names_follow(ClusterWorld& w) {
  w.sim.run_for(seconds(3));
  for (const SimServer& server : w.cluster.servers())
    w.sim.fabric().set_name(server.address.host, server.process->host());
  w.sim.run_for(seconds(4));
}

TEST_CASE("swapped addresses: proxies and data servers find their shards again") {
  Plan plan{.servers = 3, .replicas = 1, .spares = 0, .has_names = true};
  SUBCASE("one replica") {}
  SUBCASE("three replicas") {
    plan.replicas = 3;
  }
  SUBCASE("caches") {
    plan.replicas = 0;
  }
  ClusterWorld w(plan);
  REQUIRE(is_complete_within(w, seconds(10)));
  const std::size_t each = plan.servers_per_shard();
  const std::string key = key_of(w, w.server(each).shard);
  RespClient& at_proxy = w.connect();
  RespClient& at_server = w.connect(w.server(0).address);
  RespClient& listener = w.connect();
  w.ask(listener, {"SUBSCRIBE", key});
  REQUIRE(w.ask(at_server, {"SET", key, "1"}) == "+OK\r\n");
  for (std::size_t i = each; i < 3 * each; ++i) w.cluster.crash(w.server(i), CrashMode::kReset);
  for (std::size_t i = each; i < 2 * each; ++i) swap_ips(w.server(i), w.server(i + each));
  for (std::size_t i = each; i < 3 * each; ++i) w.cluster.start(w.server(i));
  let_names_follow(w);
  CHECK(w.ask(at_proxy, {"SET", key, "2"}) == "+OK\r\n");
  CHECK(w.ask(at_server, {"INCR", key}) == ":3\r\n");
  CHECK(w.ask(at_proxy, {"PUBLISH", key, "back"}) == ":1\r\n");
}

TEST_CASE("swapped addresses: a cluster is founded with the right servers") {
  ClusterWorld w({.servers = 3, .replicas = 1, .spares = 0, .has_names = true}, ClusterWorld::NothingRuns{});
  swap_ips(w.server(1), w.server(2));
  for (SimServer& server : w.cluster.servers()) w.cluster.start(server);
  REQUIRE(w.cluster.start(w.cluster.proxies().front()));
  let_names_follow(w);
  CHECK(is_complete_within(w, seconds(5)));
}

TEST_CASE("swapped addresses: --join does not lead into another shard") {
  ClusterWorld w({.servers = 2, .replicas = 2, .spares = 0, .proxies = 0, .has_names = true});
  swap_ips(w.server(0), w.server(2));
  w.server(1).join = w.server(0).address.text();
  w.server(3).join = w.server(2).process->host() + ":9501";  // an alias
  for (SimServer& server : w.cluster.servers()) w.cluster.start(server);
  let_names_follow(w);
  CHECK(is_complete_within(w, seconds(5)));
  CHECK(w.server(1).program->shard_id() == w.server(0).program->shard_id());
}

TEST_CASE("a proxy whose file has aliases learns the advertised addresses") {
  ClusterWorld w({.servers = 1, .replicas = 1, .spares = 0, .has_names = true});
  SimProxy& proxy = w.cluster.proxies().front();
  w.cluster.crash(proxy, CrashMode::kReset);
  w.listed[0].replicas[0].host = w.server(0).process->host();
  w.save();
  REQUIRE(w.cluster.start(proxy));
  w.sim.run_for(seconds(1));
  CHECK(w.ask(w.connect(), {"INCR", "n"}) == ":1\r\n");
}

}  // namespace
}  // namespace ringhold::sim
