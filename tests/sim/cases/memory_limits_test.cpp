// Servers with different --buffer-memory in one simulated world.
#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "tests/sim/cases/cluster_fixture.h"

namespace ringhold::sim {
namespace {

TEST_CASE("memory limits: each server goes by its own --buffer-memory") {
  ClusterWorld w(Plan{.servers = 2, .spares = 0, .proxies = 0});
  w.server(0).buffer_memory = 32 * limits::kMiB;
  for (SimServer& server : w.cluster.servers()) w.cluster.start(server);
  w.sim.run_for(milliseconds(5));
  const std::vector<std::string> publish_10_mb = {
      "EVAL",
      "local text = string.rep('x', 1e6) for i = 1, 10 do redis.call('PUBLISH', 'c', text) end return 1",
      "0"};
  CHECK(w.ask(w.connect(w.server(0).address), publish_10_mb)
            .starts_with("-ERR the script has published too much"));
  CHECK(w.ask(w.connect(w.server(1).address), publish_10_mb) == ":1\r\n");
}

}  // namespace
}  // namespace ringhold::sim
