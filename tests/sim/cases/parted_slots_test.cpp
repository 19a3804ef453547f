// A write over several slots that has to be sent again when its slots have parted.
#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "common/base/slot.h"
#include "tests/sim/cases/cluster_fixture.h"

namespace ringhold::sim {
namespace {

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
