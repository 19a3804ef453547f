// Scripts and transactions act as in one Redis: on caches and durable shards, and with clocks that differ.
#include <doctest/doctest.h>

#include "cluster/raft/core.h"
#include "tests/sim/cases/cluster_fixture.h"
#include "tests/sim/scenario/script_drill.h"

namespace ringhold::sim {
namespace {

struct ScriptWorld : ClusterWorld {
  // The clock of the second shard is `ahead_ms` ahead of the first one's.
  explicit ScriptWorld(std::uint32_t replicas, std::int64_t ahead_ms = 0)
      : ClusterWorld(Plan{.servers = 2, .replicas = replicas, .spares = 0}) {
    REQUIRE(ask(client, {"DEL", first, second}) == ":0\r\n");
    constexpr std::int64_t kStartingSkewMs = 200;  // no clock is to be set back
    server(0).process->set_wall_skew(kStartingSkewMs);
    server(1).process->set_wall_skew(kStartingSkewMs + ahead_ms);
    sim.run_for(seconds(3));
  }

  // The second shard gets its LOCK 150 ms after the first. Returns the last reply.
  std::string ask_with_late_lock(const std::vector<std::vector<std::string>>& commands) {
    const std::size_t wanted = client.replies.size() + commands.size();
    server(1).process->pause();
    for (const std::vector<std::string>& command : commands) send(client, command);
    sim.run_for(milliseconds(150));
    server(1).process->resume();
    REQUIRE(sim.run_until([&] { return client.replies.size() == wanted; }, seconds(5)));
    return client.replies.back();
  }

  RespClient& client = connect();
  std::string first = key_of(*this, server(0).shard);
  std::string second = key_of(*this, server(1).shard);
};

TEST_CASE("script rules: the drill passes on caches and durable shards, whatever their clocks") {
  for (const std::uint32_t replicas : {0U, 1U}) {
    for (const std::int64_t ahead_ms : {0, 30, 400}) {
      CAPTURE(replicas);
      CAPTURE(ahead_ms);
      ScriptWorld w(replicas, ahead_ms);
      ScriptDrill drill(w.sim, *w.loops.front(), {w.cluster.proxies().front().address});
      for (int round = 0; round < 4; ++round) CHECK(drill.check_all() == "");
    }
  }
}

TEST_CASE("script rules: WATCH sees a write to an undeclared key by an earlier member of its group") {
  ScriptWorld w(1);
  for (SimServer& one : w.cluster.servers()) one.process->files().faults().slow = milliseconds(20);
  ScriptDrill drill(w.sim, *w.loops.front(), {w.cluster.proxies().front().address});
  for (int round = 0; round < 4; ++round) CHECK(drill.check_watch() == "");
}

TEST_CASE(
    "script rules: a transaction that publishes counts its subscribers, and its batch overlaps others") {
  ScriptWorld w(1);
  for (int i = 0; i < 12; ++i) w.ask(w.connect(), {"SUBSCRIBE", w.first});
  w.server(0).process->files().throttle.emplace(DiskSpeed{.operations_per_second = 20});
  const auto check_beside_write = [&w](const std::vector<std::string>& second, std::string_view reply) {
    RespClient& other = w.connect();
    // Batches overlap once no commit has been quick for 10 s.
    for (int i = 0; i < 220; ++i) w.ask(other, {"INCR", w.first});
    w.send(other, {"INCR", w.first});
    w.sim.run_for(milliseconds(10));
    const auto entries = w.server(0).program->replica().core->log().last_index();
    const std::vector<std::vector<std::string>> commands{
        {"MULTI"}, second, {"SET", w.first, "2"}, second, {"EXEC"}};
    for (const std::vector<std::string>& command : commands) w.send(w.client, command);
    w.sim.run_for(milliseconds(10));
    CHECK(w.server(0).program->replica().core->log().last_index() > entries);
    w.sim.run_for(seconds(1));
    CHECK(w.client.replies.back() == fmt::format("*3\r\n{0}+OK\r\n{0}", reply));
  };
  check_beside_write({"EXISTS", w.first}, ":1\r\n");
  check_beside_write({"PUBLISH", w.first, "news"}, ":12\r\n");
}

TEST_CASE("script rules: all parts run at one time, also if one shard is late") {
  for (const std::uint32_t replicas : {0U, 1U}) {
    CAPTURE(replicas);
    ScriptWorld w(replicas);
    CHECK(w.ask_with_late_lock({{"MULTI"},
                                {"PSETEX", w.first, "100", "0"},
                                {"RENAMENX", w.first, w.second},
                                {"INCR", w.second},
                                {"PTTL", w.second},
                                {"EXEC"}}) == "*4\r\n+OK\r\n:1\r\n:1\r\n:100\r\n");

    w.ask_with_late_lock(
        {{"MULTI"}, {"PSETEX", w.first, "9000", "0"}, {"PSETEX", w.second, "9000", "0"}, {"EXEC"}});
    CHECK(w.ask(w.client, {"PEXPIRETIME", w.first}) == w.ask(w.client, {"PEXPIRETIME", w.second}));

    // Both keys expire between the two locks.
    w.ask(w.client, {"MSETEX", "2", w.first, "5", w.second, "5", "PX", "100"});
    CHECK(w.ask_with_late_lock({{"MULTI"}, {"INCR", w.first}, {"INCR", w.second}, {"EXEC"}}) ==
          "*2\r\n:1\r\n:1\r\n");
    w.ask(w.client, {"MSETEX", "2", w.first, "5", w.second, "5", "PX", "100"});
    CHECK(w.ask_with_late_lock({{"EVAL", "return {redis.call('INCR', KEYS[1]), redis.call('INCR', KEYS[2])}",
                                 "2", w.first, w.second}}) == "*2\r\n:1\r\n:1\r\n");
    CHECK(w.ask(w.client, {"GET", w.first}) == "$1\r\n1\r\n");
  }
}

TEST_CASE("script rules: EXEC gets nil if a watched key or field expires between the locks") {
  for (const std::uint32_t replicas : {0U, 1U}) {
    ScriptWorld w(replicas);
    const std::vector<std::vector<std::string>> ways = {
        {"PSETEX", w.first, "100", "5"}, {"HSETEX", w.first, "PX", "100", "FIELDS", "1", "f", "5"}};
    for (const std::vector<std::string>& way : ways) {
      w.ask_all(w.client, {way, {"WATCH", w.first}});
      CHECK(w.ask_with_late_lock({{"MULTI"}, {"INCR", w.first}, {"INCR", w.second}, {"EXEC"}}) == "*-1\r\n");
      CHECK(w.ask(w.client, {"EXISTS", w.first, w.second}) == ":0\r\n");
    }
  }
}

TEST_CASE("script rules: a clock that is slightly ahead makes no key of another shard expire early") {
  for (const std::uint32_t replicas : {0U, 1U}) {
    ScriptWorld w(replicas, /*ahead_ms=*/35);
    const MonoTime set_at = w.loops.front()->turn_time();
    w.ask(w.client, {"PSETEX", w.first, "30", "5"});
    CHECK(w.ask_all(w.client, {{"MULTI"}, {"INCR", w.first}, {"INCR", w.second}, {"EXEC"}}) ==
          "*2\r\n:1\r\n:1\r\n");
    CHECK(w.loops.front()->turn_time() - set_at >= milliseconds(30));
  }
}

TEST_CASE(
    "script rules: a silent shard fails no script that publishes to it, and no subscription elsewhere") {
  ScriptWorld w(1);
  w.server(1).process->pause();
  CHECK(w.ask(w.client, {"EVAL", "redis.call('PUBLISH', ARGV[1], 1) return 7", "1", w.first, w.second}) ==
        ":7\r\n");
  // Some of these databases are on the silent shard.
  for (int database = 1; database <= 6; ++database) {
    RespClient& listener = w.connect();
    w.send(listener, {"SELECT", std::to_string(database)});
    w.send(listener, {"SUBSCRIBE", w.first});
    REQUIRE(w.sim.run_until([&] { return listener.replies.size() == 2; }, milliseconds(400)));
    CHECK(listener.replies.back().ends_with(":1\r\n"));
  }
}

}  // namespace
}  // namespace ringhold::sim
