// A write over several slots that has to be sent again when its slots have parted.
#include <doctest/doctest.h>

#include <memory>
#include <string>
#include <vector>

#include "common/base/slot.h"
#include "tests/sim/cases/cluster_fixture.h"
#include "tests/sim/cases/upstream_fixture.h"

namespace ringhold::sim {
namespace {

// An MSET of x and y was sent to shard a, whose connection then broke; y is shard b's now, which is down.
struct PartedWrite {
  PartedWrite() : w(seconds(2), /*shard_is_up=*/false) {
    w.leadership = {5, w.address.text(), {}};
    w.start_shard();
    w.pass(seconds(1));
    client = w.new_client();
    w.submit(*client, {"MSET", "x", "1", "y", "2"}, 1);
    w.pass(milliseconds(5));
    REQUIRE(w.shard().commands.size() == 1);
    first = w.shard().commands.front();
    w.on_router([&] {
      auto parted = std::make_shared<Topology>(*before);
      parted->version.epoch.value = 2;
      parted->shards.push_back({std::string("b"), {}, 1, {Address{"10.0.1.1", 9502}}});
      parted->slots[slot_of("y").value] = 1;
      w.topology.offer(TopologyPtr(parted));
      w.router->on_topology_changed();
    });
    w.on_shard([](ScriptedPeer& shard) { shard.stream->abort(); });
    w.pass(milliseconds(300));
  }
  void answer(std::size_t command, std::string_view reply) {
    w.on_shard([&](ScriptedPeer& shard) { shard.answer(shard.commands.at(command).request, reply); });
    w.pass(milliseconds(5));
  }

  RouterWorld w;
  TopologyPtr before = w.topology.current();  // connections refer to it
  std::unique_ptr<ClientPipeline> client;
  ScriptedPeer::Command first;
};

TEST_CASE("outcome check: a write whose slots have parted is not split before its outcome is known") {
  PartedWrite p;
  const auto& commands = p.w.shard().commands;
  // One command, without effect, under the write's own stamp.
  REQUIRE(commands.size() == 1);
  CHECK(commands[0].last_argument == "-1");
  CHECK(commands[0].session == p.first.session);
  CHECK(commands[0].sequence == p.first.sequence);
  // What its client sends meanwhile does not overtake it.
  p.w.submit(*p.client, {"GET", "x"}, 2);
  p.w.pass(milliseconds(50));
  REQUIRE(commands.size() == 1);
  SUBCASE("it was executed") {
    p.answer(0, "+OK\r\n");
    CHECK(p.w.replies.text[1] == "+OK\r\n");
    REQUIRE(commands.size() == 2);
    CHECK(commands[1].last_argument == "x");
  }
  SUBCASE("it was not, and never will be") {
    p.answer(0, "-ERR value is out of range, must be positive\r\n");
    CHECK_FALSE(p.w.replies.text.contains(1));
    REQUIRE(commands.size() == 3);
    CHECK(commands[1].last_argument == "1");
    CHECK(commands[2].last_argument == "x");
    CHECK(commands[1].session == p.first.session);
    CHECK(commands[1].sequence > p.first.sequence);
  }
  SUBCASE("nobody says") {
    p.w.pass(seconds(3));
    CHECK(p.w.replies.text[1].starts_with("-UNCERTAIN "));
  }
}

// Two proxies, and commands on keys that are all of shard s0.
struct Undone : ClusterWorld {
  explicit Undone(std::uint64_t seed)
      : ClusterWorld(Plan{.seed = seed, .servers = 2, .replicas = 1, .spares = 0, .proxies = 2}) {
    REQUIRE(is_complete_within(*this, seconds(5)));
    sim.run_for(seconds(1));
    for (int i = 0; del.size() < 20; ++i) {
      const std::string key = fmt::format("key{}", i);
      if (topology()->owner(slot_of(key)).name != "s0") continue;
      mset.insert(mset.end(), {key, "v"});
      del.push_back(key);
    }
  }
  raft::LogIndex last() { return server(0).program->replica().core->log().last_index(); }

  std::vector<std::string> mset = {"MSET"};
  std::vector<std::string> del = {"DEL"};
};

// Its reply is on its way when the connection breaks, and most of the slots have gone to the other shard.
TEST_CASE("regression: a write that others have undone does not come back when its slots have parted") {
  int sent_again = 0;
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    CAPTURE(seed);
    Undone w(seed);
    RespClient& client = w.connect();
    RespClient& other = w.connect(w.cluster.proxies()[1].address);
    const raft::LogIndex before = w.last();
    w.send(client, w.mset);
    REQUIRE(w.sim.run_until([&] { return w.last() > before; }, seconds(1)));
    constexpr auto kWay = milliseconds(1700);
    const MonoTime reply_due = w.sim.now() + kWay;
    w.sim.fabric().set_weather_of(w.proxy(0), Weather{.delay_min_us = 1'700'000, .delay_max_us = 1'700'000});
    w.sim.run_for(milliseconds(5));
    REQUIRE(w.ask(other, w.del) == ":19\r\n");
    w.listed.back().weight = 5;
    w.save(1);
    const auto has_parted = [&w] {
      return w.cluster.proxies()[1].program->topologies().front()->specs() == w.listed;
    };
    REQUIRE(w.sim.run_until(has_parted, milliseconds(1500)));
    w.sim.fabric().set_weather_of(w.proxy(0), std::nullopt);
    w.sim.fabric().cut(*w.server(0).process, w.proxy(0), 100);
    REQUIRE(w.sim.run_until([&] { return !client.replies.empty(); }, seconds(3)));
    // The end of a connection may overtake what was on its way.
    if (w.sim.now() < reply_due) ++sent_again;
    CHECK(client.replies.front() == "+OK\r\n");
    CHECK(w.ask(other, {"DBSIZE"}) == ":0\r\n");
    CHECK(w.sim.violations().empty());
  }
  CHECK(sent_again > 0);
}

}  // namespace
}  // namespace ringhold::sim
