// Slots that move while clients write as fast as they can, with a long way between the servers.
#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "cluster/raft/core.h"
#include "dataserver/replica/slot_moves.h"
#include "tests/sim/cases/moving_fixture.h"
#include "tests/unit/shrunk_limit.h"

namespace ringhold::sim {
namespace {

struct FarShards : MovingWorld {
  FarShards()
      : MovingWorld(3, 1, limits::kSnapshotLogBytes), leaving(server(3).shard), key(key_of(*this, leaving)) {}

  // A client that sends these commands again whenever it has all their replies.
  void repeat(std::vector<Words> commands) { loads.push_back({&connect(), std::move(commands)}); }
  // The second shard leaves, with 20 ms each way between all processes.
  void move_under_load() {
    sim.fabric().set_weather(
        {.delay_min_us = 20'000, .delay_max_us = 20'000, .window_bytes = 2 * limits::kMiB});
    unlist(3);
    save(0);
    save(1);
    for (const MonoTime end = sim.now() + seconds(20); !has_moved() && sim.now() < end;) {
      for (Load& load : loads) go_on(load);
      sim.run_for(milliseconds(2));
    }
    CHECK(has_moved());
    CHECK(errors == "");
    CHECK(sim.violations().empty());
  }

  struct Load {
    RespClient* client;
    std::vector<Words> commands;
    bool has_sent = false;
  };
  void go_on(Load& load) {
    if (load.has_sent && load.client->replies.size() < load.commands.size()) return;
    for (const std::string& reply : std::exchange(load.client->replies, {})) {
      if (reply.starts_with('-') && errors.empty()) errors = reply;
    }
    for (const Words& command : load.commands) send(*load.client, command);
    load.has_sent = true;
  }

  const std::string leaving;
  const std::string key;  // of that shard
  std::vector<Load> loads;
  std::string errors;  // the first
};

TEST_CASE("a move to a full shard goes on when the keys that have filled it are deleted at their owner") {
  ClusterWorld w(
      Plan{.servers = 2, .replicas = 1, .spares = 0, .moves_slots = true, .max_memory = 4 * limits::kMiB});
  RespClient& client = w.connect();
  const std::string moving = key_of(w, w.server(1).shard);
  REQUIRE(w.ask(client, {"SETRANGE", key_of(w, w.server(0).shard), "3500000", "x"}).starts_with(':'));
  Words deletion = {"DEL"};
  for (int i = 0; i < 60; ++i) {
    deletion.push_back(fmt::format("{{{}}}{}", moving, i));
    REQUIRE(w.ask(client, {"SET", deletion.back(), std::string(50'000, 'x')}) == "+OK\r\n");
  }
  REQUIRE(w.ask(client, {"SET", moving, "stays"}) == "+OK\r\n");
  w.unlist(1);
  w.save();
  REQUIRE_FALSE(w.agrees_within(seconds(5)));
  REQUIRE(w.ask(client, deletion) == ":60\r\n");
  CHECK(w.agrees_within(seconds(5)));
  CHECK(w.ask(client, {"GET", moving}) == "$5\r\nstays\r\n");
}

TEST_CASE_FIXTURE(FarShards, "busy moves: kept replies of many megabytes move, and answer retries") {
  RespClient& client = connect();
  const std::string job(limits::kMiB, 'j');
  const std::string deadline = std::to_string(in_a_minute());
  const auto pop = [&](int session) {
    return ask_all(client, {{"CLIENT", "STAMP", std::to_string(session), "1", "1", deadline}, {"LPOP", key}});
  };
  for (int session = 1; session <= 50; ++session) {
    REQUIRE(ask(client, {"RPUSH", key, job + std::to_string(session)}) == ":1\r\n");
    REQUIRE(pop(session).size() > job.size());
  }
  repeat({{"INCR", "{" + key + "}n"}});
  move_under_load();
  for (const int session : {1, 25, 50}) CHECK((pop(session) == bulk_of(job + std::to_string(session))));
}

TEST_CASE_FIXTURE(FarShards, "busy moves: a queue of large jobs moves") {
  for (int i = 0; i < 4; ++i) {
    repeat({{"RPUSH", key, std::string(limits::kMiB, 'j')}});
    repeat({{"BLPOP", key, "0"}});
  }
  move_under_load();
}

TEST_CASE_FIXTURE(FarShards,
                  "busy moves: clients change more in each round trip than may go behind a fence") {
  for (int client = 0; client < 4; ++client) {
    std::vector<Words> pipeline(500);
    for (std::size_t i = 0; i < pipeline.size(); ++i)
      pipeline[i] = {"SET", fmt::format("{{{}}}{}-{}", key, client, i), std::string(2000, 'v')};
    repeat(pipeline);
  }
  move_under_load();
}

TEST_CASE_FIXTURE(FarShards, "busy moves: large functions and scripts reach a shard that had no slots") {
  const testing::ShrunkLimit little(limits::move_changed_bytes_max, 100);
  move_under_load();
  RespClient& client = connect();
  const std::string padding = "\n--" + std::string(2 * limits::kMiB, 'x');
  REQUIRE(ask(client, {"FUNCTION", "LOAD",
                       "#!lua name=l\nredis.register_function('f', function() return 7 end)" + padding}) ==
          bulk_of("l"));
  const std::string name = ask(client, {"SCRIPT", "LOAD", "return 8" + padding}).substr(5, 40);
  listed.push_back({leaving, 9, {server(3).address, server(4).address, server(5).address}});
  save(0);
  save(1);
  REQUIRE(sim.run_until([&] { return has_moved(); }, seconds(30)));
  RespClient& other = connect(second_proxy());
  const std::string moved = key_of(*this, leaving);
  CHECK(ask(other, {"FCALL", "f", "1", moved}) == ":7\r\n");
  CHECK(ask(other, {"EVALSHA", name, "1", moved}) == ":8\r\n");
}

TEST_CASE_FIXTURE(FarShards, "busy moves: slots are served again while their fence is not committed") {
  RespClient& client = connect();
  REQUIRE(ask(client, {"SET", key, "v"}) == "+OK\r\n");
  // Only the followers' disks, so that the leaders stay.
  const auto hang = [&](bool hangs) {
    for (std::size_t i = 3; i < 6; ++i) {
      if (!server(i).program->replica().core->is_leader()) server(i).process->files().faults().hangs = hangs;
    }
  };
  unlist(3);
  save(0);
  save(1);
  const auto log_of_leader_moves = [&] {
    return std::any_of(&server(3), &server(5) + 1, [](const SimServer& one) {
      const auto view = one.program->replica();
      return view.core->is_leader() && !view.moves->topology()->wanted.empty();
    });
  };
  REQUIRE(sim.run_until(log_of_leader_moves, seconds(5)));
  hang(true);
  sim.run_for(milliseconds(1500));
  for (int i = 0; i < 20; ++i) REQUIRE(ask(client, {"EXISTS", std::to_string(i)}) == ":0\r\n");
  CHECK_FALSE(has_moved());
  hang(false);
  CHECK(sim.run_until([&] { return has_moved(); }, seconds(10)));
  CHECK(ask(client, {"GET", key}) == bulk_of("v"));
}

}  // namespace
}  // namespace ringhold::sim
