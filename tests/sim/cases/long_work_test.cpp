// Transactions across shards whose work takes longer than a deadline. Slow servers stand for large values.
#include <doctest/doctest.h>

#include "dataserver/replica/slot_locks.h"
#include "dataserver/transactions/home_limits.h"
#include "tests/sim/cases/cluster_fixture.h"
#include "tests/unit/shrunk_limit.h"

namespace ringhold::sim {
namespace {

struct LongWorkWorld : ClusterWorld {
  explicit LongWorkWorld(int members = 8000) : ClusterWorld(Plan{.servers = 2, .replicas = 1, .spares = 0}) {
    REQUIRE(ask(other, {"SINTER", source, target}) == "*0\r\n");
    for (SimServer& one : cluster.servers()) one.process->slowdown = 1;
    building = -work();
    for (int first = 0; first < members; first += 500) {
      std::vector<std::string> add = {"ZADD", source};
      for (int i = first; i < first + 500; ++i) add.insert(add.end(), {"1", fmt::format("player:{:08}", i)});
      REQUIRE(ask(client, add) == ":500\r\n");
    }
    building += work();
  }

  std::chrono::nanoseconds work() { return server(0).process->work_done + server(1).process->work_done; }
  // Returns when the command holds its locks.
  void begin(const std::vector<std::string>& command, milliseconds time_of_building) {
    for (SimServer& one : cluster.servers())
      one.process->slowdown = static_cast<std::uint64_t>(time_of_building / building);
    client.replies.clear();
    other.replies.clear();
    began_at = sim.now();
    send(client, command);
    REQUIRE(sim.run_until([&] { return is_locked(0) && is_locked(1); }, seconds(1)));
  }
  bool is_locked(std::size_t i) { return server(i).program->replica().locks->any(); }
  std::string reply_to(const RespClient& one, seconds within = seconds(40)) {
    return sim.run_until([&] { return !one.replies.empty(); }, within) ? one.replies.back() : "";
  }

  testing::ShrunkLimit piece{limits::move_piece_bytes, 2000};
  RespClient& client = connect();
  RespClient& other = connect();
  std::string source = key_of(*this, server(0).shard);
  std::string target = key_of(*this, server(1).shard);
  std::chrono::nanoseconds building{};
  MonoTime began_at{};
};

TEST_CASE("long work: it is done once, and commands on its slots wait for it") {
  LongWorkWorld w;
  const auto before = w.work();
  w.begin({"RENAME", w.source, w.target}, seconds(5));
  w.send(w.other, {"ZADD", w.target, "1", "late"});
  CHECK(w.reply_to(w.client) == "+OK\r\n");
  CHECK(w.sim.now() - w.began_at > seconds(6));
  CHECK((w.work() - before).count() < 4 * w.building.count());
  CHECK(w.reply_to(w.other) == ":1\r\n");
  CHECK(w.ask(w.other, {"ZCARD", w.target}) == ":8001\r\n");
}

TEST_CASE("long work: other slots are served while keys are copied") {
  LongWorkWorld w;
  std::string beside = "beside";
  while (w.topology()->owner(slot_of(beside)).name != w.server(0).shard) beside += '+';
  RespClient& direct = w.connect(w.server(0).address);
  REQUIRE(w.ask(direct, {"GET", beside}) == "$-1\r\n");
  w.begin({"RENAME", w.source, w.target}, seconds(5));
  while (w.sim.now() - w.began_at < seconds(3)) {
    const MonoTime sent_at = w.sim.now();
    CAPTURE(sent_at - w.began_at);
    REQUIRE(w.ask(direct, {"GET", beside}) == "$-1\r\n");
    REQUIRE(w.sim.now() - sent_at < milliseconds(300));
  }
}

TEST_CASE("long work: a command that comes again after its deadline is executed once") {
  LongWorkWorld w;
  w.begin({"ZUNIONSTORE", w.target, "2", w.source, w.target}, seconds(5));
  w.sim.run_for(milliseconds(2500));
  w.sim.fabric().cut(w.proxy(), *w.server(1).process, 100);
  CHECK(w.reply_to(w.client) == ":8000\r\n");
  CHECK(w.ask(w.other, {"ZSCORE", w.target, "player:00000001"}) == "$1\r\n1\r\n");
}

TEST_CASE("long work: a slow command on small copies is committed") {
  LongWorkWorld w(500);
  std::vector<std::string> command = {"ZUNIONSTORE", w.target, "200"};
  command.resize(203, w.source);
  w.begin(command, milliseconds(1200));
  CHECK(w.reply_to(w.client) == ":500\r\n");
  CHECK(w.sim.now() - w.began_at > seconds(2));
}

TEST_CASE("long work: nobody waits for a home that has stopped") {
  LongWorkWorld w;
  w.begin({"RENAME", w.source, w.target}, seconds(5));
  w.send(w.other, {"ZCARD", w.target});
  w.sim.run_for(seconds(1));
  w.server(0).process->pause();
  CHECK(w.reply_to(w.other, seconds(6)).starts_with("-CLUSTERDOWN a transaction across shards has locked"));
}

TEST_CASE("long work: a value that is too large to be written is refused before it is unpacked") {
  LongWorkWorld w(100'000);
  const testing::ShrunkLimit writes(limits::ordinary_command_bytes_max, 20'000);
  const testing::ShrunkLimit values(limits::durable_value_bytes_max, 20'000);
  const auto before = w.work();
  CHECK(w.ask(w.client, {"RENAME", w.source, w.target}).find("writes at most") != std::string::npos);
  CHECK((w.work() - before).count() < w.building.count() / 2);
  w.ask(w.client, {"SET", w.target, "taken"});
  CHECK(w.ask(w.client, {"RENAMENX", w.source, w.target}) == ":0\r\n");
}

TEST_CASE("long work: a home's copies stay within its --buffer-memory") {
  for (std::size_t bytes = 32 * limits::kMiB; bytes <= limits::kBufferBytesTotal; bytes += bytes / 2) {
    const HomeLimits max = home_limits_for(bytes);
    CHECK(max.large_copy_permits * max.copy_bytes + max.small_copy_permits * limits::small_copy_bytes +
              max.group_copy_bytes <=
          bytes);
    CHECK(max.decided_bytes + max.outcome_bytes <= bytes);
    CHECK(max.large_copy_permits > 0);
  }
}

}  // namespace
}  // namespace ringhold::sim
