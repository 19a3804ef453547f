// Bugs in how a cluster begins with shards that were founded by hand, each with the scenario that shows it.
#include <doctest/doctest.h>

#include <string>
#include <utility>
#include <vector>

#include "dataserver/replica/slot_moves.h"
#include "dataserver/store/store.h"
#include "tests/unit/sim/cluster_fixture.h"

namespace ringhold::sim {
namespace {

// Shards of which no replica runs yet.
struct ByHand : ClusterWorld {
  explicit ByHand(std::uint32_t shards = 1, std::uint32_t replicas = 2, std::uint64_t seed = Plan().seed)
      : ClusterWorld(Plan{.seed = seed, .servers = shards, .replicas = replicas, .spares = 0},
                     NothingRuns{}) {}

  void start(std::size_t i, DataServerOptions options) {
    if (options.data_dir.empty()) options.data_dir = "data";
    run(i, std::move(options));
  }
  void start_as_cache(std::size_t i) { run(i, {}); }
  void run(std::size_t i, DataServerOptions options) {
    SimLoop& loop = server(i).process->add_loop("main");
    options.addr = server(i).address;
    options.name = server(i).shard;
    options.eviction = EvictionPolicy::kNone;
    sim.start_or_end([&] {
      sim.run_on(loop, [&] {
        server(i).program = std::make_unique<DataServer>(loop.world(), options);
        REQUIRE(server(i).program->start({}).ok());
      });
    });
  }
  void bootstrap(std::size_t i) {
    start(i, {.bootstrap = true});
    REQUIRE(sim.run_until([&] { return leads(i); }, seconds(5)));
  }
  bool leads(std::size_t i) {
    const raft::Core* core = server(i).program->replica().core;
    return core != nullptr && core->is_leader();
  }
  // A cluster of the first shard alone.
  void begin_without_second() {
    listed.pop_back();
    save();
    start(0, {});
    start(1, {});
    start_proxy();
    REQUIRE(agrees_within(seconds(5)));
  }
  void list(std::vector<ShardSpec> shards) {
    listed = std::move(shards);
    save();
    sim.run_for(seconds(10));
  }
  void start_proxy() { REQUIRE(cluster.start(cluster.proxies().front())); }
  bool is_complete_within(std::chrono::microseconds bound) {
    return sim.run_until([&] { return cluster.incomplete_shard(listed).empty(); }, bound);
  }
};

TEST_CASE(
    "regression: an empty server that is listed first founds no second shard beside the one with the keys") {
  ByHand w;
  w.bootstrap(1);
  const Id128 shard = w.server(1).program->shard_id();
  RespClient& before = w.connect(w.server(1).address);
  REQUIRE(w.ask(before, {"SET", "key", "value"}) == "+OK\r\n");
  w.start(0, {});
  w.start_proxy();
  REQUIRE(w.agrees_within(seconds(5)));
  CHECK(w.topology()->shards.front().id == shard);
  CHECK(w.is_complete_within(seconds(10)));
  CHECK(w.ask(w.connect(), {"GET", "key"}) == "$5\r\nvalue\r\n");
  CHECK(w.sim.violations().empty());
}

TEST_CASE("regression: a new shard takes no write while its founder is the only voter") {
  ByHand w;
  w.start(0, {});
  w.start(1, {});
  w.start_proxy();
  REQUIRE(w.sim.run_until([&] { return w.leads(0); }, seconds(5)));
  w.cluster.crash(w.server(1), CrashMode::kReset);
  REQUIRE(w.sim.run_until([&] { return w.server(0).program->topology() != nullptr; }, seconds(5)));
  SUBCASE("at once") {}
  SUBCASE("after a restart") {
    w.cluster.crash(w.server(0), CrashMode::kReset);
    w.start(0, {});
    REQUIRE(w.sim.run_until([&] { return w.leads(0); }, seconds(5)));
  }
  RespClient& client = w.connect();
  CHECK(w.ask(client, {"SET", "key", "early"}).starts_with("-CLUSTERDOWN this shard is new"));
  CHECK(w.ask(client, {"GET", "key"}) == "$-1\r\n");
  w.start(1, {});
  REQUIRE(w.is_complete_within(seconds(10)));
  CHECK(w.ask(client, {"SET", "key", "value"}) == "+OK\r\n");
}

TEST_CASE("regression: a write to a new shard waits for the other replicas") {
  ByHand w;
  w.start(0, {});
  w.start(1, {});
  w.start_proxy();
  CHECK(w.ask(w.connect(), {"SET", "key", "value"}) == "+OK\r\n");
  CHECK(w.server(0).program->replica().core->membership().voters() == 2);
}

TEST_CASE("regression: a cluster is founded by the leader of its first shard, wherever that is listed") {
  ByHand w;
  w.bootstrap(1);
  w.start(0, {.join = w.server(1).address.text()});
  REQUIRE(w.is_complete_within(seconds(10)));
  REQUIRE(w.leads(1));
  w.start_proxy();
  CHECK(w.agrees_within(seconds(5)));
  CHECK(w.sim.violations().empty());
}

TEST_CASE("regression: a shard that was founded by hand is not founded again when it comes to a cluster") {
  ByHand w(2);
  const ShardSpec second = w.listed.back();
  w.begin_without_second();
  w.bootstrap(3);
  const Id128 shard = w.server(3).program->shard_id();
  w.start(2, {});
  w.listed.push_back(second);
  w.save();
  CHECK(w.is_complete_within(seconds(10)));
  CHECK(w.topology()->shards.back().id == shard);
  CHECK(w.sim.violations().empty());
}

TEST_CASE(
    "regression: a replica that left one shard, and kept its directory, does not keep another from its "
    "founder") {
  ByHand w(2);
  ShardSpec second = {w.listed.back().name, 1, {w.server(2).address, w.server(1).address}};
  SUBCASE("it is listed last") {}
  SUBCASE("it is listed first") {
    std::swap(second.replicas.front(), second.replicas.back());
  }
  w.begin_without_second();
  const auto has_voters = [&w](std::size_t count) {
    return w.sim.run_until(
        [&w, count] {
          const raft::Core* core = w.server(0).program->replica().core;
          return core != nullptr && core->membership().voters() == count;
        },
        seconds(10));
  };
  REQUIRE(has_voters(2));
  w.listed.front().replicas.pop_back();
  w.save();
  REQUIRE(has_voters(1));
  w.start(2, {});
  w.listed.push_back(second);
  w.save();
  CHECK(w.sim.run_until([&] { return w.leads(2); }, seconds(10)));
}

TEST_CASE(
    "regression: a server that learns that it is misplaced does not lose the link on which it heard it") {
  ByHand w(2);
  const ShardSpec second = {w.listed.back().name, 1, {w.server(3).address}};
  w.begin_without_second();
  w.bootstrap(3);
  w.listed.push_back(second);
  w.save();
  RespClient& client = w.connect();
  for (int i = 0; i < 500; ++i) {
    REQUIRE(w.ask(client, {"CLUSTER", "STATUS"}).find("refused by the server") == std::string::npos);
    w.sim.run_for(milliseconds(1));
  }
  CHECK(w.agrees_within(seconds(5)));
}

TEST_CASE("regression: a server with another directory does not decide in the place of the shard that does") {
  ByHand w;
  const Address spare = w.listed.front().replicas.back();
  w.listed.front().replicas.pop_back();
  w.save();
  w.start(0, {});
  w.start_proxy();
  REQUIRE(w.agrees_within(seconds(5)));
  w.cluster.crash(w.server(0), CrashMode::kReset);
  w.start(0, {.data_dir = "other", .bootstrap = true});
  w.sim.run_for(seconds(2));
  REQUIRE(w.leads(0));
  w.listed.front().replicas.push_back(spare);
  w.save();
  w.sim.run_for(seconds(5));
  CHECK(w.topology()->version.text() == "1.1");
}

TEST_CASE("regression: replicas of two shards are not made one") {
  ByHand w;
  w.bootstrap(0);
  w.bootstrap(1);
  w.start_proxy();
  w.sim.run_for(seconds(5));
  CHECK(w.topology() == nullptr);
  const std::string status = w.ask(w.connect(), {"CLUSTER", "STATUS"});
  INFO(status);
  CHECK(status.find("hold the data of different shards") != std::string::npos);
}

TEST_CASE("regression: a server that was started without its shard's log serves nothing from empty memory") {
  ByHand w;
  w.listed.front().replicas.pop_back();
  w.save();
  w.start(0, {});
  w.start_proxy();
  REQUIRE(w.agrees_within(seconds(5)));
  RespClient& client = w.connect();
  REQUIRE(w.ask(client, {"SET", "key", "value"}) == "+OK\r\n");
  w.cluster.crash(w.server(0), CrashMode::kReset);
  w.start_as_cache(0);
  const auto says_why = [](const std::string& reply) {
    INFO(reply);
    CHECK(reply.find("--data-dir") != std::string::npos);
  };
  says_why(w.ask(client, {"SET", "key", "other"}));
  says_why(w.ask(client, {"GET", "key"}));
  says_why(w.ask(client, {"CLUSTER", "STATUS"}));
  RespClient& direct = w.connect(w.server(0).address);
  says_why(w.ask(direct, {"GET", "key"}));
  says_why(w.ask(direct, {"DBSIZE"}));
  says_why(w.ask(direct, {"READY"}));
  w.cluster.crash(w.server(0), CrashMode::kReset);
  w.start(0, {});
  w.sim.run_for(seconds(3));
  CHECK(w.ask(client, {"GET", "key"}) == "$5\r\nvalue\r\n");
}

TEST_CASE("regression: a cluster is founded once a replica that kept no log was started with one") {
  ByHand w;
  w.start(0, {});
  w.start_as_cache(1);
  w.start_proxy();
  w.sim.run_for(seconds(2));
  REQUIRE(w.ask(w.connect(), {"CLUSTER", "STATUS"}).find("start it with --data-dir") != std::string::npos);
  w.cluster.crash(w.server(1), CrashMode::kReset);
  w.start(1, {});
  CHECK(w.agrees_within(seconds(5)));
}

TEST_CASE("regression: a first file that does not list the leader of its shard hears who that is") {
  ByHand w;
  w.bootstrap(1);
  w.start(0, {.join = w.server(1).address.text()});
  REQUIRE(w.is_complete_within(seconds(10)));
  w.listed.front().replicas.pop_back();
  w.save();
  w.start_proxy();
  w.sim.run_for(seconds(2));
  const std::string status = w.ask(w.connect(), {"CLUSTER", "STATUS"});
  INFO(status);
  CHECK(status.find("shard is " + w.server(1).address.text()) != std::string::npos);
}

TEST_CASE("regression: a shard whose servers come when no proxy is left is founded all the same") {
  ByHand w(2);
  const std::vector<ShardSpec> both = w.listed;
  w.begin_without_second();
  w.listed = both;
  w.save();
  const auto lists_second = [&w] { return w.topology()->shards.size() == 2; };
  REQUIRE(w.sim.run_until(lists_second, seconds(5)));
  w.cluster.crash(w.cluster.proxies().front(), CrashMode::kReset);
  w.start(2, {});
  w.start(3, {});
  CHECK(w.is_complete_within(seconds(10)));
  CHECK(w.sim.violations().empty());
}

TEST_CASE("regression: a command on several slots that came before the topology is refused as a whole") {
  ByHand w(1, 3);
  w.bootstrap(0);
  for (const std::size_t i : {1U, 2U}) w.start(i, {.join = w.server(0).address.text()});
  w.sim.run_for(seconds(5));
  const std::vector<std::vector<std::string>> commands = {
      {"EVAL", "redis.call('INCR', KEYS[1]) return redis.call('INCR', KEYS[2])", "2", "x", "y"},
      {"RENAMENX", "x", "y"}};
  std::vector<RespClient*> clients;
  const auto send_to_follower = [&] {
    for (const auto& command : commands) {
      clients.push_back(&w.connect(w.server(2).address));
      w.send(*clients.back(), command);
    }
    w.sim.run_for(milliseconds(10));
    REQUIRE(w.server(2).program->topology() == nullptr);
  };
  const auto found_cluster = [&] {
    w.start_proxy();
    REQUIRE(w.sim.run_until([&] { return w.server(0).program->topology() != nullptr; }, seconds(1)));
  };
  REQUIRE(w.ask(w.connect(w.server(2).address), {"SET", "x", "1"}) == "+OK\r\n");
  SUBCASE("the shard joins a cluster while the command travels to its leader") {
    w.sim.fabric().stall(*w.server(2).process, *w.server(0).process);
    send_to_follower();
    found_cluster();
    w.sim.fabric().unstall_all();
  }
  SUBCASE("the replica has restarted, and has not applied its log yet") {
    found_cluster();
    REQUIRE(w.agrees_within(seconds(5)));
    w.cluster.crash(w.cluster.proxies().front(), CrashMode::kReset);
    for (SimServer& server : w.cluster.servers()) w.cluster.crash(server, CrashMode::kReset);
    w.start(2, {});
    w.sim.run_for(milliseconds(200));
    send_to_follower();
    w.start(0, {});
  }
  w.sim.run_for(seconds(3));
  for (const RespClient* client : clients) {
    REQUIRE(client->replies.size() == 1);
    CHECK(client->replies.front() == "-CLUSTERDOWN this server did not know its cluster yet; try again\r\n");
  }
  CHECK(w.ask(*clients.front(), {"MGET", "x", "y"}) == "*2\r\n$1\r\n1\r\n$-1\r\n");
  CHECK(w.ask(*clients.front(), commands.front()) == ":1\r\n");
}

TEST_CASE("regression: a command on all keys that was queued before the topology does not run on one shard") {
  ByHand w(1, 1);
  w.bootstrap(0);
  RespClient& client = w.connect(w.server(0).address);
  std::string command;
  SUBCASE("a write") {
    command = "FLUSHDB";
  }
  SUBCASE("a read") {
    command = "DBSIZE";
  }
  REQUIRE(w.ask_all(client, {{"SET", "x", "1"}, {"MULTI"}, {"INCR", "x"}, {command}}) == "+QUEUED\r\n");
  w.start_proxy();
  REQUIRE(w.agrees_within(seconds(5)));
  CHECK(w.ask(client, {"EXEC"}).starts_with("-EXECABORT "));
  CHECK(w.ask(client, {"GET", "x"}) == "$1\r\n1\r\n");
}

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
    const raft::Core& leader = *w.server(0).program->replica().core;
    const raft::LogIndex before = leader.log().last_index();
    w.sim.fabric().stall(*w.server(0).process, *w.server(1).process);
    w.start_proxy();
    REQUIRE(w.sim.run_until([&] { return leader.log().last_index() > before; }, seconds(1)));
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
  void await_proposal_at(std::size_t i) {
    const raft::Core& leader = *server(i).program->replica().core;
    const raft::LogIndex before = leader.log().last_index();
    REQUIRE(sim.run_until([&] { return leader.log().last_index() > before; }, seconds(5)));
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
