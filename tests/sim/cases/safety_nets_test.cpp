// The safety nets of a durable shard: snapshots are read back, and replicas compare.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <vector>

#include "dataserver/backup/restore.h"
#include "dataserver/store/types/packed.h"
#include "dataserver/store/types/set/sets.h"
#include "dataserver/store/types/string/strings.h"
#include "tests/sim/cases/cluster_fixture.h"

namespace ringhold::sim {
namespace {

constexpr const char* kDifferedFile = "data/raft/differed.rh";

// One durable shard behind a proxy.
struct Compared : ClusterWorld {
  explicit Compared(std::uint32_t replicas = 3, std::uint64_t seed = 1)
      : ClusterWorld(Plan{.seed = seed,
                          .servers = 1,
                          .replicas = replicas,
                          .snapshot_log_bytes = limits::kMiB,
                          .spares = 0}),
        client(connect(Role::kAdmin)) {
    REQUIRE(is_complete_within(*this, seconds(5)));
    REQUIRE(ask(client, {"SET", "n", "10"}) == "+OK\r\n");
    sim.run_for(seconds(1));
    // The simulator's own comparison of replicas would end the run.
    for (SimServer& each : cluster.servers()) each.process->after_turn = nullptr;
  }
  ~Compared() { CHECK(sim.violations().empty()); }
  Compared(const Compared&) = delete;
  Compared& operator=(const Compared&) = delete;

  SimServer& with_role(bool leads, std::size_t skip = 0) {
    for (SimServer& each : cluster.servers()) {
      if (each.program != nullptr && each.program->replica().core->is_leader() == leads && skip-- == 0)
        return each;
    }
    FAIL("no such replica");
    return server(0);
  }
  SimServer& leader() { return with_role(true); }
  SimServer& follower(std::size_t skip = 0) { return with_role(false, skip); }

  // For changes that do not come from the log, as by a bug or by faulty memory.
  static Store& store_of(SimServer& server) {
    auto& store = const_cast<Store&>(*server.program->replica().store);
    store.select({});
    return store;
  }
  static void spoil(SimServer& server) { strings::set(store_of(server), "n", "500", {}, 1); }
  static std::string value_at(SimServer& server, std::string_view key = "n") {
    const Store& store = store_of(server);
    const Entry* entry = store.peek(store.hash(key));
    IntText scratch;
    return entry == nullptr ? "none" : std::string(entry->text(scratch));
  }
  bool all_have(const std::string& value) {
    const auto has = [&value](SimServer& each) { return each.program == nullptr || value_at(each) == value; };
    return sim.run_until([&] { return std::all_of(cluster.servers().begin(), cluster.servers().end(), has); },
                         seconds(20));
  }
  std::uint64_t differences() {
    std::uint64_t sum = 0;
    for (const SimServer& each : cluster.servers())
      sum += each.differences + (each.program == nullptr ? 0 : each.program->replica().differences);
    return sum;
  }
  std::string ask_at(SimServer& server, const std::vector<std::string>& args) {
    return ask(connect(server.address, Role::kAdmin), args);
  }
  bool says(SimServer& server, const std::string& command, const std::string& line) {
    return ask_at(server, {command}).find(line) != std::string::npos;
  }
  void restart(SimServer& server) {
    if (server.program != nullptr) cluster.crash(server, CrashMode::kReset);
    cluster.start(server);
    server.process->after_turn = nullptr;
    REQUIRE(sim.run_until([&] { return server.program->replica().core != nullptr; }, seconds(5)));
  }
  static std::vector<std::string> snapshots_of(SimServer& server) {
    std::vector<std::string> names = server.process->files().names();
    std::erase_if(names,
                  [](const std::string& name) { return name.find("/snapshot-") == std::string::npos; });
    return names;
  }
  // The value of a string in one of the server's files.
  std::string value_in(SimServer& server, const std::string& path, std::string_view key = "n") {
    SimProcess& reader = sim.add_process({.name = fmt::format("reader{}", ++readers), .host = "10.0.4.1"});
    const Result<std::string> bytes = server.process->files().read(path, limits::kMiB);
    if (!bytes) return bytes.error().message;
    reader.files().write("copy", *bytes);
    Store store({});
    REQUIRE(restore_backup(reader.add_loop("main").world().disk, "copy", store, 0, {}).ok());
    const Entry* entry = store.peek(store.hash(key));
    IntText scratch;
    return entry == nullptr ? "none" : std::string(entry->text(scratch));
  }

  RespClient& client;
  int readers = 0;
};

TEST_CASE("safety nets: a follower that differs says so, is refilled, and starts again with the right keys") {
  Compared w;
  SimServer& wrong = w.follower();
  Compared::spoil(wrong);
  REQUIRE(w.ask_at(wrong, {"SAVE"}) == "+OK\r\n");
  REQUIRE(w.ask(w.client, {"INCR", "n"}) == ":11\r\n");
  REQUIRE(w.sim.run_until([&] { return w.differences() > 0; }, seconds(2)));
  CHECK(w.says(wrong, "METRICS", "\nringhold_replica_differs 1\n"));
  CHECK(w.ask(w.client, {"CLUSTER", "STATUS"}).find(R"("differs":true,"differences":1)") !=
        std::string::npos);
  CHECK(w.ask_at(wrong, {"SAVE"}).starts_with("-ERR this replica differs"));
  REQUIRE(w.all_have("11"));
  CHECK(w.says(wrong, "INFO", "replica_differs:0\r\nreplica_differences:1\r\nreplica_refills:1\r\n"));
  CHECK(w.value_in(wrong, kDifferedFile) == "501");
  w.restart(wrong);
  REQUIRE(w.ask(w.client, {"INCR", "n"}) == ":12\r\n");
  CHECK(w.all_have("12"));
  w.sim.run_for(seconds(3));
  CHECK(w.differences() == 1);
}

TEST_CASE("safety nets: a leader that is outvoted hands over, and keeps its keys until they are in a file") {
  Compared w;
  SimServer& wrong = w.leader();
  Compared::spoil(wrong);
  REQUIRE(w.ask(w.client, {"INCR", "n"}) == ":501\r\n");
  wrong.process->files().set_room(0);
  w.sim.run_for(seconds(5));
  CHECK(&w.leader() != &wrong);
  CHECK(Compared::value_at(wrong) == "501");
  wrong.process->files().set_room(std::nullopt);
  REQUIRE(w.all_have("11"));
  CHECK(w.value_in(wrong, kDifferedFile) == "501");
  CHECK(w.differences() == 1);
}

TEST_CASE("safety nets: without a majority for either state, nothing is replaced until there is one") {
  Compared w;
  SimServer& absent = w.follower(0);
  SimServer& wrong = w.follower(1);
  SimServer& right = w.leader();
  w.cluster.crash(absent, CrashMode::kReset);
  Compared::spoil(wrong);
  REQUIRE(w.ask(w.client, {"INCR", "n"}) == ":11\r\n");
  w.sim.run_for(seconds(10));
  CHECK(Compared::value_at(wrong) == "501");
  CHECK(Compared::value_at(right) == "11");
  for (SimServer* each : {&wrong, &right}) CHECK(w.says(*each, "INFO", "replica_differs:1"));
  w.restart(absent);
  REQUIRE(w.all_have("11"));
  for (SimServer* each : {&wrong, &right, &absent}) CHECK(w.says(*each, "INFO", "replica_differs:0"));
  CHECK(!right.process->files().exists(kDifferedFile));
}

TEST_CASE("safety nets: writes go on during a refill, and none is lost if the replica dies in the middle") {
  for (std::uint64_t seed = 1; seed <= 6; ++seed) {
    CAPTURE(seed);
    Compared w(3, seed);
    SimServer& wrong = w.follower();
    Compared::spoil(wrong);
    REQUIRE(w.ask_at(wrong, {"SAVE"}) == "+OK\r\n");
    for (std::uint64_t n = 11; n <= 50; ++n) {
      REQUIRE(w.ask(w.client, {"INCR", "n"}) == fmt::format(":{}\r\n", n));
      w.sim.run_for(milliseconds(100));
      if (n == 10 + 5 * seed) w.restart(wrong);
    }
    CHECK(w.all_have("50"));
  }
}

TEST_CASE("safety nets: a refill whose file is damaged replaces nothing, and begins again") {
  Compared w;
  SimServer& wrong = w.follower();
  SimFiles& files = wrong.process->files();
  Compared::spoil(wrong);
  REQUIRE(w.ask(w.client, {"INCR", "n"}) == ":11\r\n");
  REQUIRE(w.sim.run_until([&] { return files.flip_bit("data/raft/taking.rh.refill"); }, seconds(5)));
  w.sim.run_for(milliseconds(700));
  CHECK(Compared::value_at(wrong) == "501");
  CHECK(Compared::snapshots_of(wrong).empty());
  CHECK(w.all_have("11"));
}

TEST_CASE("safety nets: of five replicas, the leader and a follower are refilled while scripts run") {
  Compared w(5);
  Compared::spoil(w.leader());
  Compared::spoil(w.follower());
  REQUIRE(w.ask(w.client, {"INCR", "n"}) == ":501\r\n");
  for (int count = 1; count <= 100; ++count) {
    REQUIRE(w.ask(w.client, {"EVAL", "return redis.call('incr', KEYS[1])", "1", "count"}) ==
            fmt::format(":{}\r\n", count));
    w.sim.run_for(milliseconds(30));
  }
  REQUIRE(w.all_have("11"));
  w.sim.run_for(seconds(1));
  for (SimServer& each : w.cluster.servers()) CHECK(Compared::value_at(each, "count") == "100");
  CHECK(w.differences() == 2);
}

TEST_CASE("safety nets: differences are found in members, and in what scripts and transactions write") {
  Compared w;
  REQUIRE(w.ask(w.client, {"SADD", "s", "a", "b"}) == ":2\r\n");
  w.sim.run_for(seconds(1));
  SUBCASE("another member") {
    Store& store = Compared::store_of(w.follower());
    const HashedKey key = store.hash("s");
    store.erase(key, store.find(key, 1, Use::kWrite));
    sets::add(store, "s", std::vector<std::string_view>{"a", "x"}, 1);
    CHECK(w.ask(w.client, {"SADD", "s", "c"}) == ":1\r\n");
  }
  SUBCASE("a key that only one has, and nobody uses") {
    strings::set(Compared::store_of(w.follower()), "stray", "1", {}, 1);
    CHECK(w.ask(w.client, {"SET", "other", "1"}) == "+OK\r\n");
  }
  SUBCASE("a key that a script has not declared") {
    Compared::spoil(w.follower());
    CHECK(w.ask(w.client, {"EVAL", "return redis.call('incr', 'n')", "1", "{n}other"}) == ":11\r\n");
  }
  SUBCASE("a transaction") {
    Compared::spoil(w.follower());
    CHECK(w.ask_all(w.client, {{"MULTI"}, {"INCR", "n"}, {"EXEC"}}) == "*1\r\n:11\r\n");
  }
  w.sim.run_for(seconds(1));
  CHECK(w.differences() == 1);
}

TEST_CASE("safety nets: other encodings, expired keys and a restart make no difference") {
  Compared w;
  Store& other = Compared::store_of(w.follower(0));
  other.encoding() = {
      .list_bytes = 1, .hash_entries = 0, .set_integers = 0, .set_entries = 0, .zset_entries = 0};
  other.set_active_expiry(false);
  for (int i = 0; i < 30; ++i) {
    const std::string n = std::to_string(i * 7 % 30);
    w.ask_all(w.client, {{"HSET", "h", "f" + n, n},
                         {"SADD", "numbers", n},
                         {"SADD", "names", "a" + n, "b" + n},
                         {"SPOP", "names"},
                         {"ZADD", "z", i % 2 == 0 ? "-0" : n, "m" + n},
                         {"LPUSH", "l", n},
                         {"XADD", "x", "*", "f", n},
                         {"SET", "brief" + n, n, "PX", "20"},
                         {"EXPIRE", "brief0", "5"},
                         {"EVAL", "return redis.call('incrby', KEYS[1], math.random(9))", "1", "n"}});
    w.sim.run_for(milliseconds(50));
    if (i != 15) continue;
    REQUIRE(w.ask_at(w.follower(1), {"SAVE"}) == "+OK\r\n");
    w.restart(w.follower(1));
  }
  w.sim.run_for(seconds(3));
  CHECK(other.size() > Compared::store_of(w.leader()).size());
  CHECK(w.differences() == 0);
}

TEST_CASE("safety nets: a snapshot that a start could not read replaces nothing") {
  Compared w(1);
  SimServer& only = w.server(0);
  REQUIRE(w.ask_at(only, {"SAVE"}) == "+OK\r\n");
  const std::vector<std::string> before = Compared::snapshots_of(only);
  REQUIRE(w.ask(w.client, {"INCR", "n"}) == ":11\r\n");
  SUBCASE("a value without content") {
    Store& store = Compared::store_of(only);
    Place place;
    std::fill_n(store.create_packed(store.hash("l"), place, ValueType::kList, Packed::kHeaderBytes, 1),
                Packed::kHeaderBytes, '\0');
    CHECK(w.ask_at(only, {"SAVE"}).find("a start could not read it") != std::string::npos);
  }
  SUBCASE("a file that the disk has damaged") {
    RespClient& admin = w.connect(only.address, Role::kAdmin);
    w.send(admin, {"SAVE"});
    REQUIRE(w.sim.run_until([&] { return only.process->files().flip_bit("data/raft/taking.rh.new"); },
                            seconds(1)));
    REQUIRE(w.sim.run_until([&] { return !admin.replies.empty(); }, seconds(1)));
    CHECK(admin.replies.back().find("a start could not read it") != std::string::npos);
  }
  CHECK(Compared::snapshots_of(only) == before);
  CHECK(w.says(only, "INFO", "rdb_last_bgsave_status:err"));
  CHECK(w.says(only, "INFO", "backup_unreadable:1"));
  CHECK(w.says(only, "METRICS", "\nringhold_replica_snapshot_last_failed 1\n"));
  w.restart(only);
  CHECK(w.all_have("11"));
}

TEST_CASE("regression: SAVE at any replica answers when a snapshot has the writes before it") {
  Compared w;
  int n = 10;
  for (SimServer& each : w.cluster.servers()) {
    RespClient& admin = w.connect(each.address, Role::kAdmin);
    REQUIRE(w.ask_all(admin, {{"BGSAVE"}, {"INCR", "n"}, {"SAVE"}}) == "+OK\r\n");
    const std::vector<std::string> files = Compared::snapshots_of(each);
    REQUIRE(!files.empty());
    CHECK(w.value_in(each, files.back()) == std::to_string(++n));
    CHECK(w.says(each, "INFO", "aof_enabled:1"));
  }
}

TEST_CASE("regression: BGSAVE at a replica refuses wrong arguments, as at a cache") {
  Compared w(1);
  CHECK(w.ask_at(w.leader(), {"BGSAVE", "NOW"}) == "-ERR syntax error\r\n");
  CHECK(w.ask_at(w.leader(), {"BGSAVE", "SCHEDULE", "NOW"}) == "-ERR syntax error\r\n");
  CHECK(w.ask_at(w.leader(), {"BGSAVE", "schedule"}) == "+Background saving started\r\n");
}

TEST_CASE("regression: INFO and the status at a proxy have the write that was just acknowledged") {
  Compared w;
  const auto has = [&w](const std::vector<std::string>& command, const std::string& text) {
    return w.ask(w.client, command).find(text) != std::string::npos;
  };
  for (int keys = 2; keys <= 10; keys += 2) {
    w.ask(w.client, {"SET", fmt::format("k{}", keys), "v"});
    CHECK(has({"INFO", "keyspace"}, fmt::format("db0:keys={},", keys)));
    w.ask(w.client, {"SET", fmt::format("k{}", keys + 1), "v"});
    CHECK(has({"CLUSTER", "STATUS"}, fmt::format(R"("total":{{"keys":{},)", keys + 1)));
  }
  for (RespClient* client : {&w.client, &w.connect(w.leader().address)}) {
    CHECK(w.ask_all(*client, {{"DEL", "n"}, {"INFO", "keyspace"}}).find("keys=10,") != std::string::npos);
    w.ask(*client, {"SET", "n", "1"});
  }
  w.ask(w.client, {"SET", "large", std::string(100'000, 'x')});
  CHECK(has({"INFO", "memory"},
            fmt::format("used_memory:{}\r\n", Compared::store_of(w.leader()).used_bytes())));
  CHECK(has({"INFO", "persistence"}, "aof_enabled:1"));

  ClusterWorld caches;
  CHECK(caches.ask(caches.connect(), {"INFO"}).find("aof_enabled:0") != std::string::npos);
}

}  // namespace
}  // namespace ringhold::sim
