// A shard that took writes without a proxy must keep them when it meets its first cluster.
#include <doctest/doctest.h>

#include <string>
#include <utility>
#include <vector>

#include "dataserver/replica/slot_moves.h"
#include "dataserver/store/store.h"
#include "tests/sim/cases/founding_fixture.h"

namespace ringhold::sim {
namespace {

// Two shards of one replica. One has taken keys without a proxy, and the other is empty.
struct WithKeys : ByHand {
  explicit WithKeys(std::size_t filled) : ByHand(2, 1) {
    bootstrap(filled);
    start(1 - filled, {});
    RespClient& client = connect(server(filled).address);
    for (int i = 0; i < 100; ++i) {
      exists.push_back(std::to_string(i));
      REQUIRE(ask(client, {"SET", exists.back(), "value"}) == "+OK\r\n");
    }
  }

  std::vector<ShardSpec> both = listed;
  std::vector<std::string> exists = {"EXISTS"};
};

TEST_CASE("regression: a shard with keys begins a cluster only alone, and keeps them as that grows") {
  for (const std::size_t filled : {0U, 1U}) {
    CAPTURE(filled);
    WithKeys w(filled);
    w.start_proxy();
    w.list(w.both);
    CHECK(w.topology() == nullptr);
    CHECK(w.ask(w.connect(w.server(filled).address), w.exists) == ":100\r\n");
    w.list({w.both[filled]});
    w.list(w.both);
    REQUIRE(w.agrees_within(seconds(10)));
    CHECK(w.ask(w.connect(), w.exists) == ":100\r\n");
  }
}

TEST_CASE("regression: a shard with keys goes on alone while a running cluster's file lists it") {
  ByHand w(2, 2);
  ShardSpec outside = w.listed.back();
  w.begin_without_second();
  w.bootstrap(2);
  w.start(3, {.join = w.server(2).address.text()});
  w.sim.run_for(seconds(5));
  RespClient& client = w.connect(w.server(3).address);
  REQUIRE(w.ask(client, {"INCR", "x"}) == ":1\r\n");
  w.sim.run_for(seconds(1));
  SUBCASE("as a shard") {
    w.listed.push_back(outside);
  }
  SUBCASE("by a follower only") {
    outside.replicas = {w.server(3).address};
    w.listed.push_back(outside);
  }
  SUBCASE("as a replica of another shard") {
    w.listed.front().replicas.push_back(w.server(2).address);
  }
  const TopologyVersion before = w.topology()->version;
  w.save();
  w.sim.run_for(seconds(10));
  CHECK(w.topology()->version == before);
  CHECK(w.ask(client, {"INCR", "x"}) == ":2\r\n");
  CHECK(w.ask(w.connect(), {"EXISTS", "x"}) == ":0\r\n");
}

TEST_CASE("regression: a shard with keys keeps them if a running cluster has listed it while it was down") {
  WithKeys w(1);
  w.list({w.both[0]});
  w.start_proxy();
  REQUIRE(w.sim.run_until([&] { return w.topology() != nullptr; }, seconds(5)));
  SUBCASE("they are in its log") {}
  SUBCASE("they are in a snapshot") {
    REQUIRE(w.ask(w.connect(w.server(1).address, Role::kAdmin), {"SAVE"}) == "+OK\r\n");
  }
  w.cluster.crash(w.server(1), CrashMode::kReset);
  w.list(w.both);
  w.start(1, {});
  w.sim.run_for(seconds(10));
  CHECK(w.topology()->slots_of(w.both[0].name) == kSlotCount);
  CHECK(w.ask(w.connect(Role::kAdmin), {"CLUSTER", "STATUS"}).find("has keys from outside this cluster") !=
        std::string::npos);
  w.list({w.both[0]});
  CHECK(w.topology()->shards.size() == 1);
  w.cluster.crash(w.server(1), CrashMode::kReset);
  w.start(1, {});
  w.sim.run_for(seconds(2));
  CHECK(w.ask(w.connect(w.server(1).address), w.exists) == ":100\r\n");
}

TEST_CASE("regression: writes that come while a shard commits its cluster's first topology are kept") {
  for (const std::size_t asked : {0U, 1U}) {
    CAPTURE(asked);
    ByHand w(2, 2);
    w.bootstrap(0);
    w.start(1, {.join = w.server(0).address.text()});
    for (const std::size_t i : {2U, 3U}) w.start(i, {});
    std::vector<RespClient*> clients(20);
    for (RespClient*& client : clients) client = &w.connect(w.server(asked).address);
    w.sim.run_for(seconds(5));
    w.sim.fabric().stall(*w.server(0).process, *w.server(1).process);
    w.start_proxy();
    w.await_proposal_at(0, seconds(1));
    const std::string script = "redis.call('INCR', KEYS[1]) return redis.call('INCR', KEYS[2])";
    // Each command sets two keys, which are of one slot or of two.
    const auto keys_of = [](std::size_t i) {
      return std::pair(fmt::format("{{{}}}a", i), fmt::format("{{{}}}b", i % 2 == 0 ? i : i + 100));
    };
    for (std::size_t i = 0; i < clients.size(); ++i)
      w.send(*clients[i], {"EVAL", script, "2", keys_of(i).first, keys_of(i).second});
    w.sim.run_for(milliseconds(20));
    REQUIRE(w.server(0).program->topology() == nullptr);
    w.sim.fabric().unstall_all();
    w.sim.run_for(seconds(10));
    RespClient& reader = w.connect();
    for (std::size_t i = 0; i < clients.size(); ++i) {
      REQUIRE(clients[i]->replies.size() == 1);
      const std::string& reply = clients[i]->replies.front();
      CAPTURE(reply);
      CHECK((reply == ":1\r\n" || (i % 2 == 1 && reply.starts_with("-CLUSTERDOWN "))));
      CHECK(w.ask(reader, {"EXISTS", keys_of(i).first, keys_of(i).second}) ==
            (reply == ":1\r\n" ? ":2\r\n" : ":0\r\n"));
    }
  }
}

TEST_CASE("regression: a shard that stays outside for its keys keeps them whoever leads or decides") {
  ByHand w(2, 2);
  const std::vector<ShardSpec> both = w.listed;
  w.begin_without_second();
  w.bootstrap(2);
  REQUIRE(w.ask(w.connect(w.server(2).address), {"MSET", "x", "1", "y", "2"}) == "+OK\r\n");
  w.cluster.crash(w.server(2), CrashMode::kReset);
  w.list(both);
  for (const std::size_t i : {2U, 3U}) w.start(i, {});
  w.sim.run_for(seconds(10));
  SUBCASE("a replica that the cluster has added becomes its leader") {
    RespClient& admin = w.connect(w.server(2).address, Role::kAdmin);
    REQUIRE(w.ask(admin, {"MEMBER", "TRANSFER", w.server(3).address.text()}) == "+OK\r\n");
    w.sim.run_for(seconds(5));
  }
  SUBCASE("the authority is unlisted, and listed again") {
    w.list({both[1]});
    w.list(both);
  }
  CHECK(w.server(2).program->replica().store->size() == 2);
  // As the status advises.
  for (const std::size_t i : {2U, 3U}) w.cluster.crash(w.server(i), CrashMode::kReset);
  w.list({both[0]});
  CHECK(w.agrees_within(seconds(10)));
}

// Two shards of three replicas. The first was made by hand and has clients; no proxy runs yet.
struct WithClients : ByHand {
  explicit WithClients(std::uint64_t seed = 1) : ByHand(2, 3, seed) {
    bootstrap(0);
    for (const std::size_t i : {1U, 2U}) start(i, {.join = server(0).address.text()});
    for (const std::size_t i : {3U, 4U, 5U}) start(i, {});
    sim.run_for(seconds(5));
  }
  // Each client has its own key.
  void write_at(std::size_t i) {
    writers.push_back(&connect(server(i).address));
    send(*writers.back(), {"INCR", std::to_string(writers.size() - 1)});
  }
  void lose_first_topology_under_writes() {
    for (const std::size_t i : {1U, 2U}) {
      sim.fabric().stall(*server(i).process, *server(0).process);
      sim.fabric().stall(*server(0).process, *server(i).process);
    }
    start_proxy();
    await_proposal_at(0);
    for (std::size_t i = 0; i < 30; ++i) write_at(i % 3);
    REQUIRE(sim.run_until([&] { return leads(1) || leads(2); }, seconds(5)));
    sim.run_for(milliseconds(200));
    sim.fabric().unstall_all();
    sim.run_for(seconds(10));
  }
  void restart(std::size_t i) {
    cluster.crash(server(i), CrashMode::kReset);
    start(i, {});
  }
  void write_under_faults(SimRng& rng) {
    for (int round = 0; round < 8; ++round) {
      const std::size_t victim = round == 0 ? 0 : rng.below(3);
      const std::uint64_t fault = rng.below(5);
      sim.run_for(std::chrono::microseconds(rng.between(0, 3000)));
      sim.fabric().unstall_all();
      for (const std::size_t i : {0U, 1U, 2U}) {
        if (fault == 0 || (fault == 1 && i == victim)) restart(i);
        if (fault == 2 && i != victim) sim.fabric().stall(*server(i).process, *server(victim).process);
        if (fault == 3 && i != victim) sim.fabric().stall(*server(victim).process, *server(i).process);
      }
      const std::int64_t pause_max_ms = rng.one_in(3) ? 2 : 150;
      for (int i = 0; i < 15; ++i) {
        write_at(rng.below(3));
        sim.run_for(milliseconds(rng.between(0, pause_max_ms)));
      }
    }
    sim.fabric().unstall_all();
  }
  // Returns how many writes were acknowledged. Each must be readable, or else be in `outside`.
  std::size_t check_writes(RespClient& reader, const Store* outside = nullptr) {
    std::size_t acknowledged = 0;
    for (std::size_t i = 0; i < writers.size(); ++i) {
      if (writers[i]->replies.empty() || writers[i]->replies.front().starts_with("-")) continue;
      ++acknowledged;
      const std::string key = std::to_string(i);
      if (outside != nullptr && outside->peek(outside->hash(key, {})) != nullptr) continue;
      CHECK(ask(reader, {"GET", key}) == "$1\r\n1\r\n");
    }
    return acknowledged;
  }

  std::vector<RespClient*> writers;
};

TEST_CASE("regression: a shard that has failed to create a cluster does not lose its keys to another") {
  WithClients w;
  w.lose_first_topology_under_writes();
  REQUIRE(w.topology() == nullptr);
  RespClient& admin = w.connect(w.server(w.leads(1) ? 1 : 2).address, Role::kAdmin);
  REQUIRE(w.ask(admin, {"MEMBER", "TRANSFER", w.server(0).address.text()}) == "+OK\r\n");
  const std::vector<ShardSpec> both = w.listed;
  w.list({both[1]});
  for (const std::size_t i : {0U, 1U, 2U}) w.sim.fabric().stall(w.proxy(), *w.server(i).process);
  w.list(both);
  w.sim.fabric().unstall_all();
  w.sim.run_for(seconds(10));
  REQUIRE(w.server(0).program->topology() != nullptr);
  w.list({both[1]});
  for (const std::size_t i : {0U, 1U, 2U}) w.restart(i);
  w.sim.run_for(seconds(5));
  CHECK(w.check_writes(w.connect(w.server(0).address)) == w.writers.size());
}

TEST_CASE("founding: acknowledged writes survive random faults of the shard that creates the cluster") {
  std::size_t acknowledged = 0;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    WithClients w(seed);
    SimRng rng(seed, "faults");
    w.start_proxy();
    if (!rng.one_in(4)) w.await_proposal_at(0);
    w.write_under_faults(rng);
    if (!w.agrees_within(seconds(10))) {  // a key came first, so the shard must begin alone
      REQUIRE(w.topology() == nullptr);
      w.listed.pop_back();
      w.save();
      REQUIRE(w.agrees_within(seconds(10)));
    }
    acknowledged += w.check_writes(w.connect());
    CHECK(w.sim.violations().empty());
  }
  CHECK(acknowledged > 0);
}

TEST_CASE(
    "founding: acknowledged writes survive random faults of a shard that another one's cluster takes in") {
  std::size_t acknowledged = 0;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    WithClients w(seed);
    SimRng rng(seed, "faults");
    w.listed[1].name = "a";  // the first by name creates the cluster
    const std::vector<ShardSpec> both = {w.listed[1], w.listed[0]};
    const bool comes_later = rng.one_in(2);
    w.listed = comes_later ? std::vector{both[0]} : both;
    w.save();
    w.cluster.crash(w.server(3), CrashMode::kReset);
    w.bootstrap(3);
    for (const std::size_t i : {4U, 5U}) {
      w.cluster.crash(w.server(i), CrashMode::kReset);
      w.start(i, {.join = w.server(3).address.text()});
    }
    w.sim.run_for(seconds(3));
    w.start_proxy();
    if (comes_later) {
      w.sim.run_for(seconds(3));
      w.listed = both;
      w.save();
    }
    w.await_proposal_at(3);
    // The cluster takes a while to tell the shard, whose first key may come before that or after.
    const bool is_slow = rng.one_in(2);
    for (const std::size_t i : {4U, 5U}) {
      if (is_slow) w.sim.fabric().stall(*w.server(3).process, *w.server(i).process);
    }
    w.write_at(rng.below(3));
    w.sim.run_for(std::chrono::microseconds(rng.between(0, 2000)));
    w.write_under_faults(rng);
    w.sim.run_for(seconds(10));
    const DataServer::ReplicaView replica = w.server(0).program->replica();
    const bool has_joined = replica.moves->topology() != nullptr;
    acknowledged += w.check_writes(w.connect(), has_joined ? nullptr : replica.store);
    CHECK(w.sim.violations().empty());
  }
  CHECK(acknowledged > 0);
}

}  // namespace
}  // namespace ringhold::sim
