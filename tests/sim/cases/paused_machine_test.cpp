// All processes stand still for seconds, as on a paused virtual machine.
#include "tests/sim/cases/cluster_fixture.h"

namespace ringhold::sim {
namespace {

TEST_CASE("paused machine: the first write is uncertain only if clocks jump and a leader is elected") {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    CAPTURE(seed);
    const bool jumps = seed % 3 != 0;
    ClusterWorld w({.seed = seed, .servers = 1, .replicas = seed % 4 == 0 ? 1U : 3U, .spares = 0});
    REQUIRE(is_complete_within(w, seconds(10)));
    RespClient& client = w.connect();
    REQUIRE(w.ask(client, {"INCR", "n"}) == ":1\r\n");
    const auto term = [&w] { return w.server(0).program->replica().core->term(); };
    const auto before = term();
    std::vector<SimProcess*> all = {&w.proxy()};
    for (const SimServer& server : w.cluster.servers()) all.push_back(server.process);
    for (SimProcess* process : all) process->pause();
    w.sim.run_for(seconds(3));
    for (SimProcess* process : all) {
      if (jumps) process->set_wall_skew(milliseconds(std::chrono::hours(8)).count());
      process->resume();
    }
    const std::string first = w.ask(client, {"INCR", "n"});
    w.sim.run_for(seconds(1));
    const bool is_uncertain = jumps && term() != before && first.starts_with("-UNCERTAIN");
    if (!is_uncertain) CHECK(first == ":2\r\n");
    const std::string second = w.ask(client, {"INCR", "n"});
    CHECK((second == ":3\r\n" || (is_uncertain && second == ":2\r\n")));
  }
}

}  // namespace
}  // namespace ringhold::sim
