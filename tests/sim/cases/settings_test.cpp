// The values of CONFIG SET hold through failovers, snapshots, restarts and upgrades.
#include "tests/sim/cases/cluster_fixture.h"

namespace ringhold::sim {
namespace {

using SettingWords = std::vector<std::string>;

struct SettingsWorld : ClusterWorld {
  explicit SettingsWorld(const Plan& wanted) : ClusterWorld(wanted) {
    REQUIRE(is_complete_within(*this, seconds(10)));
  }

  std::string set(const Address& at, SettingWords words) {
    words.insert(words.begin(), {"CONFIG", "SET"});
    RespClient& admin = connect(at, Role::kAdmin);
    send(admin, words);
    return sim.run_until([&] { return !admin.replies.empty(); }, seconds(10)) ? admin.replies.back() : "";
  }
  std::string set(const SettingWords& words) { return set(cluster.proxies().front().address, words); }
  bool shows(const SimServer& at, const std::string& name, const std::string& value) {
    return ask(connect(at.address), {"CONFIG", "GET", name}).ends_with(fmt::format("\r\n{}\r\n", value));
  }
  SimServer& leader_of(const std::string& shard) {
    SimServer* found = nullptr;
    REQUIRE(sim.run_until(
        [&] {
          for (SimServer& one : cluster.servers()) {
            const raft::Core* core = one.program != nullptr ? one.program->replica().core : nullptr;
            if (one.shard == shard && core != nullptr && core->is_leader()) found = &one;
          }
          return found != nullptr;
        },
        seconds(10)));
    return *found;
  }
  void fill(int keys) {
    RespClient& client = connect();
    for (int i = 0; i < keys; ++i)
      REQUIRE(ask(client, {"SET", fmt::format("key:{}", i), std::string(2000, 'v')}) == "+OK\r\n");
  }
};

}  // namespace

TEST_CASE(
    "settings: a policy that was taken back stays away after a failover, a snapshot and a new replica") {
  for (const std::uint64_t snapshot_log_bytes : {std::uint64_t{50'000}, std::uint64_t{1} << 30U}) {
    CAPTURE(snapshot_log_bytes);
    SettingsWorld w(Plan{.servers = 1,
                         .replicas = 3,
                         .replica_spares = 1,
                         .snapshot_log_bytes = snapshot_log_bytes,
                         .spares = 0});
    REQUIRE(w.set({"maxmemory", "100000", "maxmemory-policy", "allkeys-lru"}) == "+OK\r\n");
    SimServer& first = w.leader_of(w.server(0).shard);
    w.cluster.crash(first, CrashMode::kReset);
    REQUIRE(w.set({"maxmemory", "0", "maxmemory-policy", "volatile-ttl", "notify-keyspace-events", "Ex"}) ==
            "+OK\r\n");
    w.fill(300);
    w.cluster.start(first);
    w.listed[0].replicas.push_back(w.server(3).address);
    w.save();
    REQUIRE(is_complete_within(w, seconds(20)));

    // No proxy tells the replicas anything from here on.
    w.cluster.crash(w.cluster.proxies().front(), CrashMode::kReset);
    for (SimServer& one : w.cluster.servers()) w.cluster.crash(one, CrashMode::kReset);
    for (SimServer& one : w.cluster.servers()) w.cluster.start(one);
    for (int failover = 0; failover < 3; ++failover) {
      w.sim.run_for(seconds(6));
      for (const SimServer& one : w.cluster.servers()) {
        CHECK(w.shows(one, "maxmemory-policy", "volatile-ttl"));
        CHECK(w.shows(one, "notify-keyspace-events", "xE"));
        CHECK(one.program->replica().store->size() == 300);
      }
      SimServer& leader = w.leader_of(first.shard);
      w.cluster.crash(leader, CrashMode::kReset);
      w.leader_of(first.shard);
      w.cluster.start(leader);
    }
    CHECK(w.sim.violations().empty());
  }
}

TEST_CASE("settings: OK means that every shard has them in its log") {
  SettingsWorld w(Plan{.servers = 2, .replicas = 3, .spares = 0});
  REQUIRE(w.set({"maxmemory-policy", "allkeys-random"}) == "+OK\r\n");
  w.cluster.crash(w.cluster.proxies().front(), CrashMode::kReset);
  for (SimServer& one : w.cluster.servers()) w.cluster.crash(one, CrashMode::kReset);
  // Only the shard that is not the authority comes back.
  for (std::size_t i = 3; i < 6; ++i) w.cluster.start(w.server(i));
  w.sim.run_for(seconds(8));
  for (std::size_t i = 3; i < 6; ++i) CHECK(w.shows(w.server(i), "maxmemory-policy", "allkeys-random"));
}

TEST_CASE(
    "settings: a shard that is down makes the reply an error, which says whether anything has changed") {
  SettingsWorld w(Plan{.servers = 2, .replicas = 1, .spares = 0});
  w.cluster.crash(w.server(1), CrashMode::kReset);
  CHECK(w.set({"lua-time-limit", "77"}).starts_with("-CLUSTERDOWN"));
  CHECK(w.shows(w.server(0), "lua-time-limit", "5000"));
  w.cluster.start(w.server(1));
  REQUIRE(w.set({"lua-time-limit", "78"}) == "+OK\r\n");
  w.cluster.crash(w.server(1), CrashMode::kReset);
  CHECK(w.set({"lua-time-limit", "79"}).starts_with("-UNCERTAIN"));
  CHECK(w.set(w.server(0).address, {"maxmemory", "9mb"}) == "+OK\r\n");
  w.cluster.start(w.server(1));
  w.sim.run_for(seconds(3));
  CHECK(w.shows(w.server(1), "lua-time-limit", "79"));
}

TEST_CASE("settings: during an upgrade, only those that could evict keys are refused") {
  SettingsWorld w(Plan{.servers = 1, .replicas = 3, .spares = 0, .first_level = kLevelOfClusterSettings - 1});
  const SettingWords evicting = {"maxmemory-policy", "allkeys-lru", "slowlog-max-len", "5"};
  CHECK(w.set(evicting).find("upgrade it") != std::string::npos);
  CHECK(w.set(w.server(1).address, evicting).find("upgrade it") != std::string::npos);
  CHECK(w.shows(w.server(1), "slowlog-max-len", "128"));
  REQUIRE(w.set({"notify-keyspace-events", "Kl"}) == "+OK\r\n");
  CHECK(w.shows(w.leader_of(w.server(0).shard), "notify-keyspace-events", "lK"));
  CHECK(w.topology()->settings.empty());
  for (SimServer& one : w.cluster.servers()) {
    w.cluster.crash(one, CrashMode::kReset);
    w.cluster.start(one);
    REQUIRE(is_complete_within(w, seconds(10)));
  }
  CHECK(w.sim.run_until([&] { return w.topology()->settings.values.contains("notify-keyspace-events"); },
                        seconds(30)));
  CHECK(w.set(evicting) == "+OK\r\n");
}

}  // namespace ringhold::sim
