// Servers that are upgraded to a release that writes something new (common/base/release_level.h).
#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "common/base/limits.h"
#include "common/reactor/draw_id.h"
#include "dataserver/archive/archive_commands.h"
#include "dataserver/dispatch/dispatcher.h"
#include "dataserver/shard/durable_shard.h"
#include "tests/sim/cases/cluster_fixture.h"

namespace ringhold::sim {
namespace {

void upgrade(ClusterWorld& w, SimServer& server) {
  w.cluster.crash(server, CrashMode::kReset);
  server.level = kNextLevel;
  w.cluster.start(server);
  REQUIRE(is_complete_within(w, seconds(10)));
  w.sim.run_for(seconds(1));
}

TEST_CASE("upgrade: a shard's log says what is new when its last replica knows it, and not before") {
  ClusterWorld w(Plan{.servers = 1, .replicas = 3, .spares = 0});
  REQUIRE(is_complete_within(w, seconds(5)));
  for (std::size_t i = 0; i < 3; ++i) {
    CHECK(w.cluster.logs_are_of(kOwnLevel, w.listed));
    upgrade(w, w.server(i));
  }
  CHECK(w.cluster.logs_are_of(kNextLevel, w.listed));
  // Every replica's own directory says so, too.
  for (std::size_t i = 0; i < 3; ++i) w.cluster.crash(w.server(i), CrashMode::kReset);
  for (std::size_t i = 0; i < 3; ++i) w.cluster.start(w.server(i));
  REQUIRE(is_complete_within(w, seconds(10)));
  CHECK(w.cluster.logs_are_of(kNextLevel, w.listed));
  RespClient& client = w.connect(w.server(0).address);
  CHECK(w.ask(client, {"INFO", "ringhold"}).find(fmt::format("release_level:{}\r\n", kNextLevel)) !=
        std::string::npos);
  CHECK(w.sim.violations().empty());
}

TEST_CASE("upgrade: a replica that is down counts with what it said, and one that never spoke as old") {
  ClusterWorld w(Plan{.servers = 1, .replicas = 3, .spares = 0});
  REQUIRE(is_complete_within(w, seconds(5)));
  w.cluster.crash(w.server(2), CrashMode::kReset);
  for (std::size_t i = 0; i < 2; ++i) {
    w.cluster.crash(w.server(i), CrashMode::kReset);
    w.server(i).level = kNextLevel;
    w.cluster.start(w.server(i));
    w.sim.run_for(seconds(2));
  }
  CHECK(w.cluster.is_led("s0"));
  CHECK(w.server(0).program->replica().log_level == kOwnLevel);
  SUBCASE("it comes back") {
    w.server(2).level = kNextLevel;
    w.cluster.start(w.server(2));
    REQUIRE(is_complete_within(w, seconds(10)));
    w.sim.run_for(seconds(1));
  }
  SUBCASE("it leaves for good") {
    w.listed.front().replicas.pop_back();
    w.save();
    REQUIRE(is_complete_within(w, seconds(10)));
    w.sim.run_for(seconds(1));
  }
  CHECK(w.cluster.logs_are_of(kNextLevel, w.listed));
  CHECK(w.sim.violations().empty());
}

TEST_CASE("upgrade: an older server cannot join any more, until it is upgraded") {
  ClusterWorld w(Plan{.servers = 1, .replicas = 2, .replica_spares = 1, .spares = 0});
  REQUIRE(is_complete_within(w, seconds(5)));
  for (std::size_t i = 0; i < 2; ++i) upgrade(w, w.server(i));
  REQUIRE(w.cluster.logs_are_of(kNextLevel, w.listed));
  w.listed.front().replicas.push_back(w.server(2).address);
  w.save();
  w.sim.run_for(seconds(5));
  CHECK(w.cluster.members_of("s0").members().size() == 2);
  CHECK(w.sim.violations().empty());
  upgrade(w, w.server(2));
  CHECK(w.cluster.logs_are_of(kNextLevel, w.listed));
  CHECK(w.sim.violations().empty());
}

TEST_CASE("upgrade: a data server refuses a caller that is older than the oldest supported release") {
  ClusterWorld w(Plan{.servers = 1, .replicas = 1, .spares = 0});
  REQUIRE(is_complete_within(w, seconds(5)));
  for (const ReleaseLevel level : {kFirstLevel, ReleaseLevel{kOldestPeerLevel - 1}, kOldestPeerLevel}) {
    CAPTURE(level);
    RespClient& peer = w.connect(w.server(0).address, Role::kNode, Protocol::kPeer);
    w.sim.run_for(milliseconds(50));
    w.sim.run_on(*w.loops.back(), [&] {
      write_message(peer.stream->output(), HelloMessage{level, 1, "caller", {}, {}, level});
      peer.stream->flush();
    });
    w.sim.run_for(milliseconds(50));
    const bool is_too_old = level < kOldestPeerLevel;
    CHECK((peer.stream->input().view().find(kPeerIsTooOld) != std::string_view::npos) == is_too_old);
    CHECK(peer.closed.empty() != is_too_old);
  }
}

TEST_CASE("upgrade: transactions and slots wait for a shard whose log is older than release 0.4.0") {
  ClusterWorld w(Plan{.servers = 2, .spares = 0, .moves_slots = true});
  RespClient& client = w.connect();
  const std::string at_new = key_of(w, w.server(0).shard);
  const std::string at_old = key_of(w, w.server(1).shard);
  const std::vector<std::string> transaction = {"MSETNX", at_new, "1", at_old, "1"};
  w.server(1).program->set_level_of_cache(kOldestPeerLevel - 1);

  const std::string refusal = w.ask(client, transaction);
  INFO(refusal);
  CHECK(refusal.starts_with("-CLUSTERDOWN"));
  CHECK(refusal.find(kLogIsTooOld) != std::string::npos);
  CHECK(w.ask(client, {"GET", at_new}) == "$-1\r\n");
  CHECK(w.ask(client, {"GET", at_old}) == "$-1\r\n");

  w.listed[1].weight = 9;
  w.save();
  REQUIRE(w.sim.run_until([&] { return w.topology()->slots_to_move() > 0; }, seconds(5)));
  const std::uint32_t waiting = w.topology()->slots_to_move();
  w.sim.run_for(seconds(3));
  CHECK(w.topology()->slots_to_move() == waiting);

  w.server(1).program->set_level_of_cache(kOldestPeerLevel);
  CHECK(w.sim.run_until([&] { return w.topology()->slots_to_move() == 0; }, seconds(10)));
  CHECK(w.ask(client, transaction) == ":1\r\n");
}

// The first replies may say that there is no cluster yet.
std::string first_answer(ClusterWorld& w, RespClient& client,
                         const std::vector<std::vector<std::string>>& commands) {
  std::string reply;
  for (int attempt = 0; attempt < 1000; ++attempt) {
    reply = w.ask_all(client, commands);
    if (!reply.starts_with("-CLUSTERDOWN") && !reply.starts_with("-TRYAGAIN")) break;
    w.sim.run_for(milliseconds(2));
  }
  return reply;
}

TEST_CASE("regression: a shard that has just been founded asks for no upgrade") {
  for (std::uint64_t seed = 1; seed <= 6; ++seed) {
    CAPTURE(seed);
    const Plan plan{.seed = seed, .servers = 1, .replicas = seed % 2 == 0 ? 3U : 1U, .spares = 0};
    ClusterWorld w(plan, ClusterWorld::NothingRuns{});
    for (SimServer& server : w.cluster.servers()) w.cluster.start(server);
    w.sim.run_for(milliseconds(5));
    REQUIRE(w.cluster.start(w.cluster.proxies().front()));
    RespClient& client = w.connect();
    if (seed <= 3) {
      CHECK(first_answer(w, client, {{"XADD", "stream", "1-1", "field", "value"}}) == "$3\r\n1-1\r\n");
    } else {
      CHECK(first_answer(w, client, {{"SELECT", "1"}, {"SET", "key", "value"}}) == "+OK\r\n");
    }
    for (const auto& violation : w.sim.violations()) FAIL_CHECK(violation);
  }
}

TEST_CASE("regression: a command that waits for the level goes on as soon as the log has it") {
  ClusterWorld w(Plan{.servers = 1, .replicas = 3, .spares = 0});
  REQUIRE(is_complete_within(w, seconds(5)));
  for (std::size_t i = 0; i < 2; ++i) upgrade(w, w.server(i));
  w.cluster.crash(w.server(2), CrashMode::kReset);
  w.sim.run_for(seconds(3));
  RespClient& client = w.connect();
  w.server(2).level = kNextLevel;
  w.cluster.start(w.server(2));
  const auto has_risen = [&w] {
    return std::max(w.server(0).program->replica().log_level, w.server(1).program->replica().log_level) ==
           kNextLevel;
  };
  std::size_t sent = 0;
  for (int ms = 0; ms < 10'000 && !has_risen(); ++ms) {
    if (client.replies.size() == sent) {
      w.send(client, {"INCR", "count"});
      ++sent;
    }
    w.sim.run_for(milliseconds(1));
  }
  REQUIRE(has_risen());
  REQUIRE(client.replies.size() < sent);
  w.sim.run_for(limits::kHousekeepingInterval / 2);
  CHECK(client.replies.back() == fmt::format(":{}\r\n", sent));
}

TEST_CASE("upgrade: a founder that crashes while its level rises serves afterwards") {
  for (int after_us = 0; after_us < 6000; after_us += 250) {
    CAPTURE(after_us);
    ClusterWorld w(Plan{.servers = 1, .replicas = 3, .spares = 0}, ClusterWorld::NothingRuns{});
    for (SimServer& server : w.cluster.servers()) w.cluster.start(server);
    REQUIRE(w.cluster.start(w.cluster.proxies().front()));
    const auto founder = [&w] {
      return std::ranges::find_if(w.cluster.servers(), [](const SimServer& server) {
        const raft::Core* core = server.program->replica().core;
        return core != nullptr && core->is_leader();
      });
    };
    REQUIRE(w.sim.run_until([&] { return founder() != w.cluster.servers().end(); }, seconds(5)));
    SimServer& server = *founder();
    w.sim.run_for(std::chrono::microseconds(after_us));
    w.cluster.crash(server, CrashMode::kSilent);
    w.cluster.start(server);
    REQUIRE(is_complete_within(w, seconds(20)));
    CHECK(first_answer(w, w.connect(), {{"JSON.SET", "key", "$", "1"}}) == "+OK\r\n");
    CHECK(w.sim.violations().empty());
  }
}

TEST_CASE("upgrade: a command that not all replicas know is refused in words") {
  SimWorld sim(1);
  SimLoop& loop = sim.add_process({.name = "d0", .host = "10.0.0.1", .role = Role::kNode}).add_loop("main");
  const DataServerOptions options{.data_dir = "data", .level = kOldestPeerLevel};
  std::optional<DurableShard> shard;
  sim.run_on(loop, [&] {
    shard.emplace(loop.world(), options);
    shard->placement().set_self({"10.0.0.1", 9443});
    raft_io::Identity identity;
    identity.replica.value = draw_id(loop.world().rng);
    identity.shard = draw_id(loop.world().rng);
    REQUIRE(loop.world().disk.make_directory("data").ok());
    const raft::Membership alone({{identity.replica, "10.0.0.1:9443", raft::MemberRole::kVoter}});
    shard->open_replica("data", identity, alone, [](const Result<void>& outcome) { CHECK(outcome.ok()); });
  });
  REQUIRE(sim.run_until([&] { return shard->serving_term() != 0; }, seconds(5)));
  sim.run_on(loop, [&] {
    Backpressure backpressure(*shard, [] {});
    ArchiveCommands archive(loop.world(), *shard, nullptr);
    Dispatcher dispatcher(loop.world().clock, *shard, backpressure, archive);
    const std::vector<std::string_view> args = {"get", "key"};
    CommandRow row = *find_command(args).row;
    const auto refusal = [&] {
      ringhold::Call call{.row = &row, .args = args};
      REQUIRE(dispatcher.find_keys(call).ok());
      return dispatcher.admit(call, {.address = options.addr}).error;
    };
    CHECK(refusal().empty());
    // A read, too, though it need not be in the log: else it would work now and then.
    row.level = kOwnLevel;
    CHECK(refusal() == "ERR not all replicas of this shard know 'get' yet: upgrade the others first");
    shard.reset();
  });
}

}  // namespace
}  // namespace ringhold::sim
